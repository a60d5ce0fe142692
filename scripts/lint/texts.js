// Checks that the pages' texts go through `t`, and that each catalog has exactly those texts, with their placeholders.
//
//   node scripts/lint/texts.js              everything
//   node scripts/lint/texts.js FOLDER…      only the sources in these folders, such as `viewer`
//   node scripts/lint/texts.js --missing it what that language lacks, as JSON to translate
import { existsSync, readFileSync, readdirSync } from "node:fs";
import { fileURLToPath } from "node:url";

// TypeScript 7 has no parser that a script can call. This package is the one that its authors keep for that.
import ts from "@typescript/typescript6";

const SOURCES = ["crates/ui/gallery-page/assets", "crates/features/albums/commands/src/images/export_web/page"];
/** The server translates the public texts of this file itself. */
const SERVER_TEXTS = "crates/ui/gallery-page/src/refusal.rs";
/** The labels of filters and looks, which the page gets from the program. */
const RECIPE_LABELS = "crates/media/filters/src/vocabulary/labels.rs";
const CATALOGS = "crates/ui/gallery-page/translations";

/** A word with a capital, or a word beside another or beside a value. */
const PROSE = /^[A-Z][a-z]+([ ,.:?!…]|$)|(^| )([a-z]{2,}|\{\}),? [a-z]{2,}([ ,.:?]|$)|^ ?[a-z]{2,} \{\}/;
const KEY_NAME = /^(Enter|Escape|Esc|Tab|Home|End|Home End|Backspace|Shift|Control|Alt|Meta)$/;
/** Properties and functions whose strings are for the browser or for a developer. */
const TECHNICAL = /^(class|className|rel|font|transform|transition|translate|querySelector(All)?|matches|closest|matchMedia|setProperty|error|warn)$/;

/** The English of each key: one text, or those for one and for many. @type {Map<string, string[]>} */
const texts = new Map();
/** @type {string[]} */
const complaints = [];

/** @type {(text: string) => string[]} */
const placeholders = (text) => [...new Set(text.match(/(?<=\{)\w+(?=\})/g))].sort();

/** @type {(node: ts.Node) => string} */
const lastName = (node) => (ts.isPropertyAccessExpression(node) ? node.name : node).getText();

/** @type {(node: ts.Node) => boolean} */
function isTechnical(node) {
  const { parent } = node;
  if (ts.isPropertyAssignment(parent)) return parent.name === node || TECHNICAL.test(lastName(parent.name));
  if (ts.isCallExpression(parent)) return TECHNICAL.test(lastName(parent.expression));
  if (ts.isBinaryExpression(parent) && (parent.operatorToken.getText().endsWith("==") || TECHNICAL.test(lastName(parent.left)))) return true;
  if (ts.isCaseClause(parent) || ts.isExpressionStatement(parent)) return ts.isStringLiteral(node);
  return !ts.isStatement(parent) && isTechnical(parent);
}

/** @param {string} path */
function readSource(path) {
  const source = ts.createSourceFile(path, readFileSync(path, "utf8"), ts.ScriptTarget.Latest, true);
  const lines = source.text.split("\n");
  const lineOf = (/** @type {ts.Node} */ node) => source.getLineAndCharacterOfPosition(node.getStart()).line;
  /** @type {(node: ts.Node, why: string) => void} */
  const complain = (node, why) => void complaints.push(`${path}:${lineOf(node) + 1}: ${why}: ${node.getText()}`);

  /** @param {ts.CallExpression} call */
  function readCall(call) {
    const isCounted = call.expression.getText() === "tn";
    const others = [...call.arguments];
    const literals = isCounted ? others.splice(1, 2) : others.splice(0, 1);
    others.forEach(visit);
    // The program finds the keys of a page by splitting its scripts at quotes.
    if (!literals.every((it) => /^"[^"\\]+"$/.test(it.getText()))) return complain(call, "a key is a plain string in double quotes");
    const forms = literals.map((it) => it.getText().slice(1, -1));
    const key = forms[forms.length - 1];
    if ((texts.get(key) ?? forms).length !== forms.length) complain(call, "used both with and without a count");
    texts.set(key, forms);
    const values = others[isCounted ? 1 : 0];
    if (values && !(ts.isObjectLiteralExpression(values) && values.properties.every(({ name }) => name))) return;
    const given = [isCounted && "n", ...(values?.properties.map(({ name }) => name?.getText()) ?? [])];
    if (!placeholders(forms.join()).every((name) => given.includes(name))) complain(call, "a placeholder has no value");
  }

  /** @param {ts.Node} node */
  function visit(node) {
    if (ts.isCallExpression(node) && /^(t|tn|tParts)$/.test(node.expression.getText())) return readCall(node);
    const parts = ts.isTemplateExpression(node) ? [node.head, ...node.templateSpans.map((span) => span.literal)] : ts.isStringLiteralLike(node) ? [node] : [];
    const text = parts.map((part) => part.text).join("{}");
    if (PROSE.test(text) && !KEY_NAME.test(text) && !isTechnical(node) && !lines[lineOf(node)].includes("// untranslated")) complain(node, "not translated");
    ts.forEachChild(node, visit);
  }
  visit(source);
}

/** @type {(language: string) => Record<string, string | Record<string, string>>} */
function catalogOf(language) {
  const path = `${CATALOGS}/${language}.json`;
  return existsSync(path) ? JSON.parse(readFileSync(path, "utf8")) : {};
}

/** @param {string} language */
function checkCatalog(language) {
  const catalog = catalogOf(language);
  /** @type {string[]} */
  const categories = new Intl.PluralRules(language).resolvedOptions().pluralCategories;
  for (const key of new Set([...texts.keys(), ...Object.keys(catalog)])) {
    const complain = (/** @type {string} */ why) => complaints.push(`${CATALOGS}/${language}.json: ${why}: ${key}`);
    const [english, translation] = [texts.get(key), catalog[key]];
    if (!english || !translation) {
      complain(english ? "missing" : "unused");
      continue;
    }
    const forms = typeof translation === "string" ? { other: translation } : translation;
    if (forms === translation && (english.length < 2 || !forms.other)) complain("needs a plain text, or a form `other` for a count");
    for (const [category, text] of Object.entries(forms)) {
      if (!categories.includes(category)) complain(`the language has no form \`${category}\``);
      const models = category === "one" ? english : [key];
      if (!text || !models.some((model) => String(placeholders(model)) === String(placeholders(text)))) complain("other placeholders");
    }
  }
}

process.chdir(fileURLToPath(new URL("../..", import.meta.url)));
/** @type {(folder: string) => string[]} */
const filesIn = (folder) => readdirSync(folder, { withFileTypes: true }).flatMap((entry) => (entry.isDirectory() ? filesIn(`${folder}/${entry.name}`) : `${folder}/${entry.name}`));
const scripts = SOURCES.flatMap(filesIn).filter((path) => path.endsWith(".js") && !path.endsWith("core/language.js"));
const words = process.argv.slice(2);
for (const [, text] of readFileSync(SERVER_TEXTS, "utf8").matchAll(/^pub(?:\(crate\))? const \w+: &str =\s+"(.+)";$/gm)) texts.set(text, [text]);
for (const [, text] of readFileSync(RECIPE_LABELS, "utf8").matchAll(/(?:\("\w+",|label:) "([^"]+)"/g)) texts.set(text, [text]);

if (words[0] === "--missing") {
  scripts.forEach(readSource);
  const catalog = catalogOf(words[1]);
  const missing = [...texts].filter(([key]) => !catalog[key]).map(([key, [one, other]]) => [key, other ? { one, other } : one]);
  console.log(JSON.stringify(Object.fromEntries(missing), null, 2));
} else {
  scripts.filter((path) => !words.length || words.some((folder) => path.includes(folder))).forEach(readSource);
  if (!words.length) for (const name of readdirSync(CATALOGS)) checkCatalog(name.replace(".json", ""));
  for (const complaint of complaints) console.log(complaint);
  process.exitCode = complaints.length ? 1 : 0;
}
