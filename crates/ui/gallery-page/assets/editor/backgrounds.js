// The photos that stored recipes name by their hash, as in `background:HASH,PIXELS`. People are shown their names instead.

/** @typedef {{hash: string, name: string, local: boolean}} Background */

const STORED_STEP = /(^|\+)background:([0-9a-f]{64})(?:,[0-9a-f]{16})?/;

/** @type {Map<string, Background>} By hash. */
const known = new Map();

/** @type {(recipe: string) => string | undefined} */
const hashIn = (recipe) => STORED_STEP.exec(recipe)?.[2];

/** @type {(recipe: string) => Background | undefined} What {@link loadBackgrounds} has last found for a recipe or a step. */
export const backgroundOf = (recipe) => known.get(hashIn(recipe) ?? "");

/** @type {(recipe: string, name: string) => string} */
export const withBackgroundName = (recipe, name) => recipe.replace(STORED_STEP, (_, plus) => `${plus}background:${name}`);

/**
 * Asks the album for the backgrounds of these recipes. One that it does not have stays without a name.
 * @param {import("../core/api.js").Api} api
 * @param {(string | null | undefined)[]} recipes
 */
export async function loadBackgrounds(api, recipes) {
  /** @param {string} hash */
  async function load(hash) {
    const details = await api.get(`api/image/${hash}`).catch(() => null);
    if (details) known.set(hash, { hash, name: details.image.name, local: details.image.local });
    else known.delete(hash);
  }

  const hashes = new Set(recipes.flatMap((recipe) => hashIn(recipe ?? "") ?? []));
  await Promise.all([...hashes].map(load));
}
