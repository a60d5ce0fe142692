// Lets the visitor of a published album send photos, films, comments and hearts. Only links that take answers, or did, have this folder.

import { button, fill, h, useStyle } from "../core/dom.js";
import { showError, toast } from "../core/feedback.js";
import { t, tn } from "../core/language.js";
import { askName, knownName } from "../sharing/guest_talk.js";
import { chooseFiles } from "../upload/choose.js";
import { listenForDrops } from "../upload/drops.js";
import { showList, summaryOf } from "./list.js";
import { Mailbox, Trouble } from "./mailbox.js";
import { Outbox } from "./outbox.js";
import { Talk } from "./talk.js";
import { Uploads } from "./uploads.js";

/** @import { PublishedApi } from "../published/routes.js" */

class Answering {
  #mailbox;
  #outbox = new Outbox();
  #uploads;
  #takesFiles = false;
  #isListOpen = false;
  #hint = h("p", { class: "muted", hidden: true }, t("Your phone may need a while to prepare what you choose. If nothing happens, choose fewer videos at once."));
  #closedNote = h("p", { class: "album-standing" });
  /** This one stays in the bar, where a phone has no room for its word. */
  #add = button({ label: t("Add"), icon: "plus", kind: "primary", onClick: () => this.#choose().catch(showError) });
  #invitation = button({ label: t("Add your photos"), icon: "camera", kind: "primary", onClick: () => this.#choose().catch(showError) });

  /** @param {import("../published/keys.js").Keys} keys */
  constructor(keys) {
    this.#mailbox = new Mailbox(keys);
    this.#uploads = new Uploads(this.#mailbox, this.#outbox);
    useStyle(import.meta.url, "answers.css");
  }

  /** Tells the timeline and the viewer what the link takes. It has to come before the album is shown. @param {PublishedApi} api */
  extend(api) {
    const kinds = api.edition.root.answers ?? [];
    this.#takesFiles = kinds.includes("files");

    const get = api.get.bind(api);
    const talk = new Talk(this.#mailbox, this.#outbox);
    Object.assign(api, {
      get: async (/** @type {string} */ path, /** @type {object} */ question) => {
        const reply = await get(path, question);
        return path === "api/me" ? { ...reply, may_comment: kinds.includes("words"), may_send: this.#takesFiles } : reply;
      },
      post: (/** @type {string} */ path, /** @type {{deed?: import("./talk.js").Deed}} */ { deed }) => talk.lines(path.replace("api/talk/", ""), deed),
    });
  }

  /**
   * @param {{tools: HTMLElement, notes: HTMLElement}} head The album's.
   * @param {import("../guest/page.js").GuestPage} page
   */
  show({ tools, notes }, page) {
    notes.append(this.#closedNote, h("div", { class: "answers-head" }, this.#takesFiles && this.#invitation, this.#summary(page)));
    if (!this.#takesFiles) return;

    tools.append(this.#add);
    listenForDrops(document.body, page.signal, async ({ chosen, unread, hasExport }) => {
      if (hasExport) {
        toast(t("Nothing was sent, as this folder may also hold hidden or deleted photos. Open it, and drop the photos that you want to send."), { kind: "error" });
        return;
      }

      if (unread.length > 0) toast(`“${unread.join("”, “")}”: ${t("This browser cannot read it. Choose it again.")}`, { kind: "error" });
      await this.#send(chosen.map(({ file }) => file)).catch(showError);
    });
  }

  /** What the page of an ended link keeps: the way to the sender's list. @param {import("../guest/page.js").GuestPage} page */
  afterEnd(page) {
    this.#takesFiles = false;
    return this.#summary(page);
  }

  /** The button that leads to the list. Its counts are kept current. @param {import("../guest/page.js").GuestPage} page */
  #summary(page) {
    const counts = h("span", { class: "muted" });
    const summary = h("button", { type: "button", class: "chip answers-summary", on: { click: () => this.#showList() } }, t("What you have sent"), " ", counts);
    const draw = () => {
      summary.hidden = this.#outbox.entries.length === 0 && this.#uploads.kept.length === 0;
      fill(counts, summaryOf(this.#outbox));
    };
    draw();
    this.#outbox.events.addEventListener("change", draw, { signal: page.signal });

    // A link that seems closed is asked again too, since a proxy may have refused one request.
    this.#look();
    page.keepLooking(async () => (this.#awaitsReceipts || (this.#takesFiles && this.#add.hidden)) && this.#look());
    return summary;
  }

  get #awaitsReceipts() {
    return this.#outbox.entries.some(({ state }) => state === "stored" || state === "unfinished");
  }

  /** Reads the receipts, and whether the link is still open. Without a network all stays as it is. */
  async #look() {
    let isClosed;
    let hasEnded = false;
    try {
      const found = await this.#mailbox.reload();
      this.#outbox.takeReceipts(found.offer);
      isClosed = found.isClosed;
    } catch (error) {
      if (!(error instanceof Trouble) || error.kind !== "closed") return;
      isClosed = true;
      hasEnded = true;
    }

    if (hasEnded !== this.#outbox.hasLinkEnded) {
      this.#outbox.hasLinkEnded = hasEnded;
      this.#outbox.events.dispatchEvent(new Event("change"));
    }

    this.#add.hidden = isClosed;
    this.#invitation.hidden = isClosed;
    fill(this.#closedNote, isClosed && new Trouble("closed").message);

    const needsLeftReceipts = hasEnded ? this.#awaitsReceipts : this.#outbox.entries.some((entry) => this.#outbox.isUntraceable(entry));
    if (needsLeftReceipts) this.#outbox.takeReceipts({ receipts: await this.#mailbox.leftReceipts() });
  }

  async #choose() {
    // Safari opens its chooser only within the tap, so the name is asked for afterwards.
    const choice = chooseFiles();
    this.#hint.hidden = false;
    this.#showList();

    const files = [...((await choice) ?? [])];
    this.#hint.hidden = true;
    await this.#send(files);
  }

  /** @param {File[]} files */
  async #send(files) {
    if (files.length === 0) return;

    const who = knownName() ?? (await askName(true));
    this.#showList();
    if (!who) return this.#uploads.keep(files);

    const repeated = await this.#uploads.add(files, who);
    if (repeated > 0) toast(tn(repeated, "{n} file was sent before", "{n} files were sent before"));
  }

  async #tryAgain() {
    const who = knownName() ?? (await askName(true));
    if (!who) return;

    // This also drops the offer that was read before, which may have had less room.
    this.#look();
    await this.#uploads.tryAgain(who);
  }

  async #showList() {
    if (this.#isListOpen) return;
    this.#isListOpen = true;
    this.#look();

    const mayAdd = this.#takesFiles && !this.#add.hidden;
    const buttons = [
      Boolean(knownName()) && button({ label: t("Change your name"), kind: "plain", onClick: () => askName(true) }),
      mayAdd && button({ label: t("Add photos"), icon: "plus", kind: "primary", onClick: () => this.#choose().catch(showError) }),
    ];
    await showList(this.#outbox, this.#uploads, { hint: this.#hint, buttons, tryAgain: () => this.#tryAgain().catch(showError) });

    this.#isListOpen = false;
    this.#hint.hidden = true;
  }
}

/** @type {Answering | undefined} */
let answering;

/** A page has only one, which goes on when its link ends. @param {import("../published/keys.js").Keys} keys */
export const start = (keys) => (answering ??= new Answering(keys));
