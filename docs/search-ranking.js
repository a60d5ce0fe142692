// Ranks the hits of the manual's search box.
//
// mdBook's own ranking favours short sections that repeat one common word, and knows no synonyms. This script replaces that ranking by BM25, the usual
// formula of search engines, and lists each page once before it lists any page again. mdBook still builds the index, and shows the hits.
"use strict";

(() => {
  /** @typedef {{ title: string, body: string, breadcrumbs: string }} Section A section of a page, as mdBook's index stores it. */
  /** @typedef {{ documentStore: { docs: Record<string, Section> } }} Index */
  /** @typedef {{ ref: string, doc: Section, score: number }} Hit */
  /** @typedef {{ counts: Map<string, number>, length: number }} Text How often each stem and each pair of stems occurs, and the number of words. */
  /** @typedef {{ ref: string, doc: Section, page: string, heading: string[], text: Text }} Entry */
  /** @typedef {{ entries: Entry[], pages: Map<string, Text>, stems: Set<string> }} Manual */
  /** @typedef {Map<string, number>} Term What matches one word of a question, or two neighbouring words, each with its weight. */

  /**
   * @typedef {object} Globals What mdBook's own scripts define.
   * @property {{ stemmer(word: string): string, Index: { prototype: { search(this: Index, question: string): Hit[] } } }} elasticlunr
   * @property {{ doc_urls: string[] }} search
   */
  const mdbook = /** @type {Globals} */ (/** @type {unknown} */ (globalThis));

  /**
   * Words that mean the same to a reader. A question with any word of a line also finds the words before the colon, which the manual uses. The words after the
   * colon are only typed by readers, or mean something else in the manual. Other forms of a word, such as its plural, need no entry.
   */
  const SYNONYMS = [
    // Things
    "photo picture image: pic",
    "video: film movie clip",
    "computer laptop device: pc machine",
    "phone: mobile smartphone iphone android tablet ipad",
    "disk drive: ssd usb",
    "folder directory:",
    "macos mac: macbook",
    "tv television:",
    "settings config: configuration preferences options",
    "password: passphrase",
    "link: url",
    "location: gps geotag",
    "metadata: exif",
    "preview: thumbnail",
    "caption description:",
    "tag keyword: label",
    "favourite: favorite",
    "colour: color",
    "trash: bin",
    "space storage:",
    "format: type",
    "service background: daemon",
    "notification: alert notify",
    "limit: maximum max quota",

    // People
    "member somebody: someone person people user friend",
    "family relatives: parents grandma grandparents",
    "guest visitor:",
    "owner curator: admin administrator",
    "role: permission rights",

    // Actions
    "delete remove: erase kick ban",
    "create: make",
    "restore recover: undelete",
    "undo: revert",
    "revoke: disable unshare",
    "quit: leave",
    "search find:",
    "view see: watch",
    "export download: save",
    "update upgrade:",
    "sync: synchronise synchronize",
    "install setup:",
    "invite invitation:",
    "rate star:",
    "rotate: turn",

    // Circumstances
    "forgot: forget forgotten",
    "lost: lose stolen",
    "mistake: accidentally",
    "permanently: forever",
    "automatic schedule: auto daily nightly",
    "large: big huge",
    "many several: multiple batch bulk",
    "damaged: corrupt broken",
    "fail troubleshoot: error problem stuck",
  ];

  /** Words that say nothing about the subject of a question. */
  const FILLERS = new Set(
    `a about am an and any are as at be by can could did do does for from get has have how i if in into is it its me my of on or our s should so
    t that the their them there this to was we what when why will with would you your`.split(/\s+/),
  );

  /** Terms that people write both as one word and as two. */
  const COMPOUNDS = /\b(back(?= up\b)|set(?= up\b)|log(?= (?:in|out)\b)|slide(?= show)|web(?= site)|wi(?=-fi))[ -]/g;

  // How many times a word counts in the heading of a section, and in the title of the section's page. In the body it counts once.
  const HEADING_WEIGHT = 5;
  const TITLE_WEIGHT = 2;

  // How much a synonym, and a longer word that begins with the typed letters, count beside the typed word itself.
  const SYNONYM_WEIGHT = 0.75;
  const COMPLETION_WEIGHT = 0.5;

  // How much the whole page counts beside the section. It favours the page that is about the subject over a page that only mentions it.
  const PAGE_WEIGHT = 0.6;

  // How much it adds if two neighbouring words of the question are also neighbours in the text.
  const PAIR_WEIGHT = 0.4;

  // How much a section gains if the question has every word of its heading. For "restore a backup", it puts "Restore" above "The restore is interrupted".
  const WHOLE_HEADING_GAIN = 0.4;

  // How much a page for developers, and the terse help of the commands, count beside the other pages.
  const SECONDARY_WEIGHT = 0.7;

  // The two parameters of BM25: how soon repeating a word stops helping, and how much the length of a text counts against it.
  const SATURATION = 2;
  const LENGTH_PENALTY = 0.6;

  /** @type {Map<string, string>} */
  const knownStems = new Map();

  /**
   * The stem of a word. It is remembered, because stemming every word of the manual anew would delay the first search.
   * @param {string} word
   */
  function stemOf(word) {
    const stem = knownStems.get(word) ?? mdbook.elasticlunr.stemmer(word);
    knownStems.set(word, stem);
    return stem;
  }

  /**
   * The stems of a text's words, without the fillers. `addImage`, `add-image` and `add_image` all give the same two stems.
   * @param {string} text
   */
  function stemsOf(text) {
    const plain = text
      .replace(/&\w+;/g, " ")
      .replace(/(\/[a-z]+)([A-Z]\w+)/g, (_, first, rest) => first + rest.replace(/[A-Z]/g, " $&"))
      .toLowerCase()
      .replace(/\bcan['’]?t\b/g, "cannot")
      .replace(/\b\w+n['’]t\b/g, "not")
      .replace(COMPOUNDS, "$1");

    const words = plain.match(/[\p{L}\p{N}]+/gu) ?? [];
    return words.filter((word) => !FILLERS.has(word)).map(stemOf);
  }

  /**
   * @param {Text} text
   * @param {string[]} stems
   * @param {number} weight
   */
  function addWords(text, stems, weight) {
    const pairs = stems.slice(1).map((stem, position) => `${stems[position]} ${stem}`);

    for (const key of [...stems, ...pairs]) {
      text.counts.set(key, (text.counts.get(key) ?? 0) + weight);
    }
    text.length += stems.length;
  }

  /**
   * Counts the words of each section and of each page.
   * @param {Index} index
   * @returns {Manual}
   */
  function readManual(index) {
    /** @type {Manual} */
    const manual = { entries: [], pages: new Map(), stems: new Set() };
    /** @type {Map<string, string[]>} */
    const titles = new Map();

    for (const [ref, doc] of Object.entries(index.documentStore.docs)) {
      const page = mdbook.search.doc_urls[Number(ref)].split("#")[0];
      const heading = stemsOf(doc.title);
      const body = stemsOf(doc.body);

      // The heading of a page's first section is the title of the page.
      const title = titles.get(page) ?? heading;
      titles.set(page, title);

      const text = { counts: new Map(), length: 0 };
      const pageText = manual.pages.get(page) ?? { counts: new Map(), length: 0 };
      for (const target of [text, pageText]) {
        addWords(target, title, TITLE_WEIGHT);
        addWords(target, heading, HEADING_WEIGHT);
        addWords(target, body, 1);
      }

      manual.entries.push({ ref, doc, page, heading, text });
      manual.pages.set(page, pageText);
      for (const stem of [...heading, ...body]) {
        manual.stems.add(stem);
      }
    }

    return manual;
  }

  /**
   * One term for each word of the question.
   * @param {string} question
   * @param {Manual} manual
   * @returns {Term[]}
   */
  function termsOf(question, manual) {
    const lines = SYNONYMS.map((line) => ({ typed: stemsOf(line), found: stemsOf(line.split(":")[0]) }));

    return [...new Set(stemsOf(question))].map((typed) => {
      const synonyms = lines.filter((line) => line.typed.includes(typed)).flatMap((line) => line.found);

      /** @type {Term} */
      const term = new Map(synonyms.map((stem) => [stem, SYNONYM_WEIGHT]));

      // A word that the manual lacks may be one that the reader has not finished typing.
      if (synonyms.length === 0 && !manual.stems.has(typed)) {
        for (const stem of manual.stems) {
          if (stem.startsWith(typed)) {
            term.set(stem, COMPLETION_WEIGHT);
          }
        }
      }

      return term.set(typed, 1);
    });
  }

  /**
   * One term for each two neighbouring words of the question.
   * @param {Term[]} words
   * @returns {Term[]}
   */
  function pairsOf(words) {
    return words.slice(1).map((second, position) => {
      /** @type {Term} */
      const pair = new Map();

      // Two unfinished words can have thousands of combinations, so completions are left out.
      for (const [firstStem, firstWeight] of words[position]) {
        for (const [secondStem, secondWeight] of second) {
          if (Math.min(firstWeight, secondWeight) > COMPLETION_WEIGHT) {
            pair.set(`${firstStem} ${secondStem}`, firstWeight * secondWeight);
          }
        }
      }

      return pair;
    });
  }

  /**
   * The BM25 score of each text.
   * @param {Text[]} texts
   * @param {Term[]} terms
   */
  function scoresOf(texts, terms) {
    const averageLength = texts.reduce((sum, text) => sum + text.length, 0) / texts.length;
    const scores = texts.map(() => 0);

    for (const term of terms) {
      const stems = [...term];
      const counts = texts.map((text) => stems.reduce((sum, [stem, weight]) => sum + weight * (text.counts.get(stem) ?? 0), 0));

      const matching = counts.filter((count) => count > 0).length;
      const rarity = Math.log(1 + texts.length / (matching + 0.5));

      counts.forEach((count, position) => {
        const damping = SATURATION * (1 - LENGTH_PENALTY + (LENGTH_PENALTY * texts[position].length) / averageLength);
        scores[position] += (rarity * count) / (count + damping);
      });
    }

    return scores;
  }

  /**
   * The score of each text, for the words of a question and for their order.
   * @param {Text[]} texts
   * @param {Term[]} words
   */
  function relevanceOf(texts, words) {
    const pairScores = scoresOf(texts, pairsOf(words));
    return scoresOf(texts, words).map((score, position) => score + PAIR_WEIGHT * pairScores[position]);
  }

  /**
   * The share of a heading's words that the question has, from 0 to 1.
   * @param {string[]} heading
   * @param {Term[]} terms
   */
  function shareAsked(heading, terms) {
    const asked = heading.filter((stem) => terms.some((term) => term.has(stem)));
    return asked.length / Math.max(heading.length, 1);
  }

  /**
   * The best section of each page, the best first, and then the other sections that match.
   * @param {string} question
   * @param {Manual} manual
   * @returns {Hit[]}
   */
  function rank(question, manual) {
    const terms = termsOf(question, manual);
    const sectionTexts = manual.entries.map((entry) => entry.text);
    const sectionScores = relevanceOf(sectionTexts, terms);
    const pageScores = relevanceOf([...manual.pages.values()], terms);
    const scoreOfPage = new Map([...manual.pages.keys()].map((page, position) => [page, pageScores[position]]));

    const scored = manual.entries.map((entry, position) => {
      const ownScore = sectionScores[position] * (1 + WHOLE_HEADING_GAIN * shareAsked(entry.heading, terms));

      // The common questions have no subject in common, so each of them stands for a page of its own.
      const isQuestion = entry.page === "troubleshooting/common-questions.html";
      const pageScore = isQuestion ? sectionScores[position] : (scoreOfPage.get(entry.page) ?? 0);
      const isSecondary = entry.page.startsWith("internals/") || entry.page === "reference/commands.html";
      const weight = isSecondary ? SECONDARY_WEIGHT : 1;

      return { ...entry, score: ownScore > 0 ? weight * (ownScore + PAGE_WEIGHT * pageScore) : 0 };
    });
    const hits = scored.filter((hit) => hit.score > 0).sort((first, second) => second.score - first.score);

    const listedPages = new Set();
    const best = [];
    const others = [];
    for (const hit of hits) {
      if (listedPages.has(hit.page)) {
        others.push(hit);
      } else {
        best.push(hit);
        listedPages.add(hit.page);
      }
    }

    return [...best, ...others];
  }

  /** @type {Manual | undefined} */
  let manual;

  /**
   * mdBook has no setting for the ranking, so this replaces the method that its search box calls.
   * @this {Index}
   * @param {string} question
   */
  mdbook.elasticlunr.Index.prototype.search = function (question) {
    manual ??= readManual(this);
    return rank(question, manual);
  };
})();
