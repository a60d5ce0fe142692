// Puts the node's questions to the user. Only a member is asked any, so the pages of guests and visitors do without all this.

import { confirmAdmitting } from "./admitting.js";
import { confirmCredentials } from "./credentials.js";
import { confirmFeeders } from "./feeders.js";
import { confirmUncovering } from "./uncovering.js";

/** @type {import("./api.js").AskUser} */
export const askUser = async ({ uncovered, doubts, credentials }, loadFeeders, confirmSharing) => {
  if (uncovered.length) return confirmUncovering(uncovered);
  if (doubts?.length) return confirmAdmitting(doubts);
  if (credentials) return confirmCredentials(credentials);

  return confirmSharing ? confirmSharing() : confirmFeeders(await loadFeeders());
};
