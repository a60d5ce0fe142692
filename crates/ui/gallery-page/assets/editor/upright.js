// The rotations that the program puts around a step which looks for a person, so that it sees a turned photo upright
// (`editing/versions/upright.rs`). Nobody has chosen them, and the program adds them again to each recipe that the page sends.

const AROUND_PERSON = /(^|\+)rotate:(90|180|270)((?:\+(?:background|backdrop):[^+]+)+)\+rotate:(90|180|270)(?=$|\+)/g;

/** @type {(recipe: string) => string} */
export const withoutUprightTurns = (recipe) =>
  recipe.replace(AROUND_PERSON, (whole, plus, there, steps, back) => (Number(there) + Number(back) === 360 ? plus + steps.slice(1) : whole));
