// The styles as pictures to choose from. They are tiles of one sheet, which `scripts/assets/picture_styles.sh` makes: first the photo,
// then the styles in the order of `/filters`.

import { byId, makeElement } from './common.js';

const COLUMNS = 9;
// From one tile to the next, in pixels.
const STEP = { x: 132, y: 89 };

/**
 * @param {string[]} names
 * @param {(recipe: string) => void} choose
 */
export function listStyles(names, choose) {
  byId('styles').replaceChildren(...names.map((name, index) => {
    const tile = index + 1;
    const picture = makeElement('span');
    picture.style.backgroundPosition = `${-STEP.x * (tile % COLUMNS)}px ${-STEP.y * Math.floor(tile / COLUMNS)}px`;
    const button = makeElement('button', { value: `style:${name}` }, picture, name);
    button.addEventListener('click', () => choose(button.value));
    return button;
  }));
}

/**
 * Marks the style of a recipe, and scrolls to it.
 * @param {string} recipe
 */
export function markStyle(recipe) {
  const list = byId('styles');
  for (const button of list.querySelectorAll('button')) {
    const isChosen = recipe.split('+').includes(button.value);
    button.ariaPressed = String(isChosen);
    const offset = button.offsetLeft - list.scrollLeft;
    if (isChosen && (offset < 0 || offset + button.offsetWidth > list.clientWidth)) list.scrollLeft = button.offsetLeft;
  }
}
