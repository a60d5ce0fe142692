// All that a spec imports. A test names the fixtures that it needs, and only those are made:
//
//   alice, bob, carol   members whose nodes run (members.js)
//   sample              the album "Summers" of alice, with bob as a contributor and carol as a viewer. Tests only look at it
//   newAlbum(wish)      an album of alice's for this test alone (Album.make)
//   newHome()           a member without an account, and without a running node
//   open(member, hash, page?)   pairs the test's page, or another one, and goes to that address of the member's gallery
//   newPage()           a page in a second browser, of the same size
//   consoleErrors       an error on a console fails the test, unless it was allowed here
//   terminalTalk        a toast or an error that names a command or a flag fails the test, unless that is a user's text allowed here
import { test as base } from "@playwright/test";

import { Album, sampleAlbum } from "./albums.js";
import { testInFirefox } from "./firefox.js";
import { leaveOutIfLacking } from "./left_out.js";
import { Member } from "./members.js";
import { ConsoleErrors, pair, serveAssets } from "./pages.js";
import { beginOtherPictures } from "./pictures.js";
import { TerminalTalk } from "./terminal_talk.js";
import { testInWebKit } from "./webkit/index.js";
import { nextNumber } from "./world.js";

export { expect } from "@playwright/test";
export { MARKUP } from "./albums.js";
export { PASSWORD, PROGRAM, environment } from "./members.js";
export { barOf, fromAlbumMenu, goByBar, goBySettings, goInAlbum, tabsOf } from "./navigation.js";
export { checkAccessible, shot, swipe } from "./pages.js";
export { makeFilm, makePhotos, newFolder, varied } from "./pictures.js";

/* eslint no-empty-pattern: off -- Playwright reads from a fixture's first parameter which others it needs. */

/**
 * @param {string} name
 * @returns {(fixtures: object, use: (member: Member) => Promise<void>) => Promise<void>}
 */
const member = (name) => async ({}, use) => use(await Member.named(name));

export const test = ({ firefox: testInFirefox, webkit: testInWebKit }[process.env.ENGINE] ?? base).extend({
  leftOut: [({ browserName }, use, info) => use(leaveOutIfLacking(browserName, info)), { auto: true }],
  otherPictures: [({}, use) => use(beginOtherPictures()), { auto: true }],

  alice: member("alice"),
  bob: member("bob"),
  carol: member("carol"),

  sample: [async ({}, use) => use(await sampleAlbum()), { timeout: 300_000 }],

  newAlbum: async ({}, use) => {
    const albums = [];
    await use(async (wish) => {
      albums.push(await Album.make(await Member.named("alice"), wish));
      return albums.at(-1);
    });
    for (const album of albums) await album.discard();
  },

  newHome: async ({}, use) => {
    const homes = [];
    await use(async () => {
      homes.push(await Member.withoutAccount(`user${nextNumber()}`));
      return homes.at(-1);
    });
    await Promise.all(homes.map((home) => home.stop("SIGKILL")));
  },

  consoleErrors: ({}, use) => use(new ConsoleErrors()),

  terminalTalk: ({}, use) => use(new TerminalTalk()),

  // Asking for `newHome` and `newAlbum` puts their clean-up after the check of the console, where an open page would complain of it.
  context: async ({ context, consoleErrors, terminalTalk, newHome, newAlbum }, use) => {
    void [newHome, newAlbum];
    consoleErrors.watch(context);
    await terminalTalk.watch(context);
    await serveAssets(context);
    await use(context);
    consoleErrors.check();
    terminalTalk.check();
  },

  newPage: async ({ browser, context, consoleErrors, terminalTalk }, use) => {
    void context;
    const contexts = [];
    await use(async (options) => {
      const other = await browser.newContext(options);
      contexts.push(other);
      consoleErrors.watch(other);
      await terminalTalk.watch(other);
      await serveAssets(other);
      return other.newPage();
    });
    await Promise.all(contexts.map((other) => other.close()));
  },

  open: ({ page }, use) =>
    use(async (member, hash = "", inPage = page) => {
      const address = await pair(inPage.context(), member);
      await inPage.goto(address + hash);
      return address;
    }),
});
