// Photos never contradicts an album: two members correct, describe, hide, rate and add photos at random, and a plain model says what each
// album and each member's Photos must show. SEED and STEPS choose another run.
import { Album } from "../harness/albums.js";
import { expect, test } from "../harness/index.js";
import { Member } from "../harness/members.js";
import { beginOtherPictures, makePhotos } from "../harness/pictures.js";
import { nextNumber } from "../harness/world.js";

/** @typedef {import("@playwright/test").Page} Page */

/**
 * What the model knows of a photo in one album.
 * @typedef {object} Copy
 * @property {number} turn
 * @property {string} taken
 * @property {number} addedStep The step in which the album got the photo.
 * @property {number} turnStep The step in which the turn was corrected, there or in the album that it was copied from. It is 0 if it never was.
 * @property {number} takenStep The same for the date.
 * @property {boolean} isHidden
 * @property {string | null} caption
 * @property {number} captionStep
 * @property {string[]} tags
 * @property {Set<Member>} hearts
 */

/** @typedef {Album & {copies: Map<string, Copy>}} ModelAlbum */
/** @typedef {{member: Member, page: Page, address: string, albums: ModelAlbum[]}} Person */
/** @typedef {{person: Person, other: Person, album: ModelAlbum | null, name: string, hash: string, step: number}} Move Without an album it is made in Photos. */

const SEED = Number(process.env.SEED ?? 1);
const STEPS = Number(process.env.STEPS ?? 30);
const NAMES = ["a.jpg", "b.jpg", "c.jpg", "d.jpg", "e.jpg"];
const TAKEN = "2024-07-14T12:20:00";
const HOUR_MS = 3_600_000;

let randomState = SEED;

/** @type {<T>(choices: T[]) => T} */
function pick(choices) {
  randomState = (Math.imul(randomState, 1_664_525) + 1_013_904_223) >>> 0;
  return choices[Math.floor((randomState / 2 ** 32) * choices.length)];
}

/** A person's copies of a photo, the oldest first. @type {(person: Person, name: string) => Copy[]} */
const copiesOf = ({ albums }, name) => albums.flatMap(({ copies }) => copies.get(name) ?? []).sort((one, other) => one.addedStep - other.addedStep);

/** @type {(person: Person, name: string, key: "turnStep" | "takenStep" | "captionStep") => Copy} */
const newestCopy = (person, name, key) => copiesOf(person, name).reduce((last, copy) => (copy[key] > last[key] ? copy : last));

/** What a person's Photos shows. @type {(person: Person, name: string) => {turn: number, taken: string, caption: string | null, hasHeart: boolean, isHidden: boolean}} */
function inPhotos(person, name) {
  const hasHeart = copiesOf(person, name).some(({ hearts }) => hearts.has(person.member));
  const isHidden = copiesOf(person, name).some((copy) => copy.isHidden);
  const { caption } = newestCopy(person, name, "captionStep");
  return { turn: newestCopy(person, name, "turnStep").turn, taken: newestCopy(person, name, "takenStep").taken, caption, hasHeart, isHidden };
}

/** @type {(copies: Copy[]) => string[]} */
const tagsOf = (copies) => [...new Set(copies.flatMap(({ tags }) => tags))].sort();

/** The copies that a move is about. @type {(move: Move) => Copy[]} */
const reached = ({ person, album, name }) => (album ? [album.copies.get(name)] : copiesOf(person, name));

/** What an album has after a person has copied a photo there. @type {(move: Move, source: Copy, to: ModelAlbum) => Copy} */
function copied(move, source, to) {
  const copies = reached(move);
  const newest = (key) => copies.reduce((last, copy) => (copy[key] > last[key] ? copy : last));
  const [{ turn, turnStep }, { taken, takenStep }, { caption, captionStep }] = ["turnStep", "takenStep", "captionStep"].map(newest);

  const hearts = new Set([...source.hearts].filter((member) => to.members.includes(member)));
  if (copies.some((copy) => copy.hearts.has(move.person.member))) hearts.add(move.person.member);
  return { ...source, turn, turnStep, taken, takenStep, caption, captionStep, tags: tagsOf(copies), hearts, addedStep: move.step };
}

/** @type {(move: Move) => {turn: number, taken: string, hasHeart: boolean}} */
function inSight({ person, album, name }) {
  const copy = album?.copies.get(name);
  return copy ? { ...copy, hasHeart: copy.hearts.has(person.member) } : inPhotos(person, name);
}

/** @type {(taken: string, hours: number) => string} */
const shifted = (taken, hours) => new Date(Date.parse(`${taken}Z`) + hours * HOUR_MS).toISOString().slice(0, 19);

/** Opens the photo, and checks what the viewer says of it. @param {Move} move @param {...string} entries Those of the menus. */
async function inViewer(move, ...entries) {
  const { page, address } = move.person;
  const { turn, taken, hasHeart } = inSight(move);
  await page.goto("about:blank");
  await page.goto(`${address}#/${move.album ? `album/${move.album.id}` : "all"}/photo/${move.hash}`);

  const viewer = page.locator("dialog.viewer");
  await expect(viewer.locator(".viewer-title p")).toContainText(taken.slice(11, 16));
  await expect(viewer.getByRole("button", { name: "Favourite" })).toHaveAttribute("aria-pressed", String(hasHeart));
  const isUpright = (/** @type {HTMLImageElement} */ picture) => picture.naturalWidth && picture.naturalWidth < picture.naturalHeight;
  await expect.poll(() => viewer.locator("[data-place=current] .viewer-picture").evaluate(isUpright)).toBe(turn % 180 !== 0);

  if (entries.length > 0) await viewer.getByRole("button", { name: "More", exact: true }).press("Enter");
  for (const name of entries) await page.getByRole("menuitem", { name, exact: true }).click();
  return page;
}

/** Each makes its move in the program and in the model. @type {Record<string, (move: Move) => Promise<void>>} */
const MOVES = {
  async turn(move) {
    const turn = (inSight(move).turn + 90) % 360;
    const page = await inViewer(move, "Change…", "Turn right");
    await expect(page.getByText(`Turned ${move.name}`)).toBeVisible();

    for (const copy of reached(move)) Object.assign(copy, { turn, turnStep: move.step });
  },

  async shift(move) {
    const taken = shifted(inSight(move).taken, -7);
    const page = await inViewer(move, "Change…", "Change the date");
    await page.getByLabel("Or shift by").fill("-7h");
    await page.keyboard.press("Enter");
    await expect(page.getByText(`Changed the date of ${move.name}`)).toBeVisible();

    for (const copy of reached(move)) Object.assign(copy, { taken, takenStep: move.step });
  },

  async heart(move) {
    const { member } = move.person;
    const { hasHeart } = inSight(move);
    const page = await inViewer(move);
    await page.getByRole("button", { name: "Favourite" }).press("Enter");
    await expect(page.getByText(hasHeart ? "is no longer a favourite" : "is a favourite")).toBeVisible();

    for (const { hearts } of reached(move)) hearts[hasHeart ? "delete" : "add"](member);
  },

  async describe(move) {
    const { person, name, step } = move;
    const page = await inViewer(move);
    await page.keyboard.press("i");
    const details = page.getByRole("complementary", { name: "Details" });
    await expect(details.getByLabel("Caption")).toHaveValue(inSight(move).caption ?? "");
    await expect(details.getByRole("list", { name: "Tags" }).getByRole("listitem")).toHaveText(tagsOf(reached(move)));

    const holders = move.album ? [] : person.albums.filter(({ copies }) => copies.has(name));
    for (const album of holders) await expect(details.getByText("This goes into")).toContainText(album.name);

    const [caption, tag] = [`Caption ${step}`, `tag${step}`];
    await details.getByLabel("Caption").fill(caption);
    await page.keyboard.press("Enter");
    await expect(page.getByText("Caption saved")).toBeVisible();
    await details.getByLabel("Add a tag").fill(tag);
    await page.keyboard.press("Enter");
    await expect(page.getByText(`Tagged “${tag}”`)).toBeVisible();

    for (const copy of reached(move)) Object.assign(copy, { caption, captionStep: step, tags: [...copy.tags, tag] });
  },

  async add(move) {
    const { person, name } = move;
    const source = move.album?.copies.get(name) ?? copiesOf(person, name).find((copy) => copy.isHidden) ?? copiesOf(person, name)[0];
    const others = person.albums.filter(({ copies }) => copies.get(name) !== source);
    const lacking = others.filter(({ copies }) => !copies.has(name));
    const to = pick([...others, ...lacking, ...lacking]);
    const page = await inViewer(move, "Add to an album");
    await page.getByRole("button", { name: new RegExp(`^${to.name}`) }).click();
    if (to.copies.has(name)) return expect(page.getByText(`${to.name} has them already`)).toBeVisible();

    // A private album gets the covered picture without a question, since nobody else can open its original.
    const hiding = person.albums.filter(({ copies }) => copies.get(name)?.isHidden);
    if (hiding.length > 0 && (to.members.length > 1 || !source.isHidden)) {
      const question = page.getByRole("dialog", { name: "Show what was hidden?" });
      await expect(question).toContainText(new RegExp(`It is hidden in (${hiding.map((album) => album.name).join("|")})\\.`));

      const agrees = pick([true, false]);
      await question.getByRole("button", { name: agrees ? "Show it anyway" : "Cancel" }).click();
      if (!agrees) return;
    }
    await expect(page.getByText(`Copied 1 photo to ${to.name}`)).toBeVisible();

    to.copies.set(name, copied(move, source, to));
  },

  // One member corrects a photo. The other one corrects it again while offline, and the first one copies it meanwhile.
  async copyApartInShell(move) {
    const { person, other, name, step } = move;
    const album = other.albums.find((shared) => person.albums.includes(shared) && shared.copies.has(name));
    const to = person.albums.find(({ copies }) => !copies.has(name));
    if (!album || !to) return;

    const correct = MOVES[pick(["turnInShell", "shiftInShell"])];
    await correct({ ...move, album, step: step - 0.5 });
    await album.sync();
    const copy = copied(move, album.copies.get(name), to);

    await other.member.run("offline");
    await correct({ ...move, person: other, album });
    await album.run(person.member, "copy-image", name, "--to", to.id);
    await other.member.run("online");
    to.copies.set(name, copy);
  },

  // The commands of the shell change one album, so these make the albums disagree.
  async turnInShell({ person, album, name, step }) {
    await album.run(person.member, "turn", name, "left");
    const copy = album.copies.get(name);
    Object.assign(copy, { turn: (copy.turn + 270) % 360, turnStep: step });
  },

  async shiftInShell({ person, album, name, step }) {
    await album.run(person.member, "set-date", name, "--shift", "2h");
    const copy = album.copies.get(name);
    Object.assign(copy, { taken: shifted(copy.taken, 2), takenStep: step });
  },

  async captionInShell({ person, album, name, step }) {
    const caption = `Only for ${album.name}, ${step}`;
    await album.run(person.member, "caption", name, caption);
    Object.assign(album.copies.get(name), { caption, captionStep: step });
  },

  async hideInShell({ person, album, name }) {
    const copy = album.copies.get(name);
    if (copy.isHidden) return;

    await album.run(person.member, "filter", name, "hide:25,25,50,50", "--show");
    copy.isHidden = true;
  },
};

/** Compares a person's albums and their Photos with the model. @param {Person} person */
async function check(person) {
  const load = (/** @type {string} */ id) => person.page.evaluate(async (url) => (await fetch(url)).json(), `${person.address}albums/${id}/api/tiles`);
  const byName = ({ tiles, favourites = [] }, read) => Object.fromEntries(tiles.map((tile) => [tile.name, read(tile, favourites.includes(tile.hash))]));

  for (const { id, name: albumName, copies } of person.albums) {
    const found = byName(await load(id), ({ turn, taken, shows, caption }, hasHeart) => [turn, taken, Boolean(shows), caption ?? null, hasHeart]);
    const expected = [...copies].map(([name, copy]) => [name, [copy.turn, copy.taken, copy.isHidden, copy.caption, copy.hearts.has(person.member)]]);
    expect(found, `${albumName}, for ${person.member.name}`).toEqual(Object.fromEntries(expected));
  }

  const photos = await load("all");
  const names = NAMES.filter((name) => copiesOf(person, name).length > 0);
  const found = byName(photos, ({ turn, taken, shows, caption }, hasHeart) => ({ turn: (shows ?? { turn }).turn, taken, caption: caption ?? null, hasHeart, isHidden: Boolean(shows) }));
  expect(found, `Photos of ${person.member.name}`).toEqual(Object.fromEntries(names.map((name) => [name, inPhotos(person, name)])));

  const { albums: cards } = await person.page.evaluate(async (url) => (await fetch(url)).json(), `${person.address}api/home`);
  const counts = Object.fromEntries(cards.map(({ name, count }) => [name, count]));
  expect([photos.total, counts]).toEqual([names.length, Object.fromEntries(person.albums.map(({ name, copies }) => [name, copies.size]))]);

  const dates = photos.tiles.map(({ taken }) => taken);
  expect(dates, "the newest come first").toEqual(dates.toSorted().reverse());
}

test("amid random corrections, boxes, hearts and copies, each album and Photos show what was meant @desktop", async ({ page, newPage, open }) => {
  test.setTimeout(test.info().timeout + STEPS * 30_000);
  const [ann, ben] = [await Member.named(`ann${nextNumber()}`), await Member.named(`ben${nextNumber()}`)];
  const members = { [ben.name]: "contributor" };
  // Photos with the same pixels would share their boxes.
  const files = [];
  for (const name of NAMES) {
    beginOtherPictures();
    files.push(...(await makePhotos([{ name, taken: TAKEN, picture: 0 }])));
  }
  const camera = await Album.make(ann, { name: "Camera", photos: 0, files });
  const family = await Album.make(ann, { name: "Family", photos: 0, members });
  const club = await Album.make(ann, { name: "Club", photos: 0, members });
  await camera.run(ann, "copy-image", ...NAMES.slice(1), "--to", family.id);
  await family.sync();

  const untouched = { turn: 0, taken: TAKEN, turnStep: 0, takenStep: 0, isHidden: false, caption: null, captionStep: 0, tags: [] };
  const copiesNamed = (names, addedStep) => new Map(names.map((name) => [name, { ...untouched, addedStep, hearts: new Set() }]));
  [camera.copies, family.copies, club.copies] = [copiesNamed(NAMES, -1), copiesNamed(NAMES.slice(1), 0), new Map()];

  const bensPage = await newPage();
  const people = [
    { member: ann, page, address: await open(ann, "#/all"), albums: [camera, family, club] },
    { member: ben, page: bensPage, address: await open(ben, "#/all", bensPage), albums: [family, club] },
  ];
  const hashes = await camera.hashes();

  for (let step = 1; step <= STEPS; step++) {
    const person = pick(people);
    const other = people.find((each) => each !== person);
    const kind = pick([...Object.keys(MOVES), "add", "shift", "copyApartInShell"]);
    const album = pick(person.albums.filter(({ copies }) => copies.size > 0));
    const name = pick([...album.copies.keys()]);
    const isInPhotos = !kind.endsWith("InShell") && pick([true, false]);

    await test.step(`seed ${SEED}, step ${step}: ${kind} ${name} by ${person.member.name} in ${isInPhotos ? "Photos" : album.name}`, async () => {
      await MOVES[kind]({ person, other, album: isInPhotos ? null : album, name, hash: hashes[name], step });
      await Promise.all([family.sync(), club.sync()]);
      for (const each of people) await check(each);
    });
  }

  await Promise.all(people.map((person) => person.page.close()));
  await Promise.all([ann.stop("SIGKILL"), ben.stop("SIGKILL")]);
});
