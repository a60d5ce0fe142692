// Goes through the page as a user does: by the bar, by an album's tabs, and by Settings. Each takes the label that the user sees.

/** @typedef {import("@playwright/test").Page} Page */

/** The bar: Photos, Albums, Favourites, Map, Trash and Settings. @param {Page} page */
export const barOf = (page) => page.locator("nav.places");

/** The tabs of the album that is open. @param {Page} page */
export const tabsOf = (page) => page.locator("nav.album-tabs");

/** @type {(page: Page, name: string) => Promise<void>} */
export const goByBar = (page, name) => barOf(page).getByRole("link", { name, exact: true }).click();

/**
 * Goes to a place of the album that is open: to one of its tabs, or to its Map, Duplicates, Storage or Trash in the menu after them.
 * @type {(page: Page, name: string) => Promise<void>}
 */
export async function goInAlbum(page, name) {
  await tabsOf(page).waitFor();
  const tab = tabsOf(page).getByRole("link", { name, exact: true });
  if (await tab.count()) return tab.click();

  await tabsOf(page).getByRole("button").click();
  await page.getByRole("menuitem", { name, exact: true }).click();
}

/** Opens Safety, Account, "Phones and browsers" or "Keyboard shortcuts". @type {(page: Page, name: string) => Promise<void>} */
export async function goBySettings(page, name) {
  await barOf(page).locator("[href='#/settings']").click();
  await page.locator(".settings").getByRole("listitem").filter({ hasText: new RegExp(`^${name}`) }).locator("a, button").click();
}

/** Chooses an entry of the menu beside the album's title. @type {(page: Page, name: string) => Promise<void>} */
export async function fromAlbumMenu(page, name) {
  await page.getByRole("button", { name: "More", exact: true }).click();
  await page.getByRole("menuitem", { name, exact: true }).click();
}
