// Puts a photo on the stage.

import { confirm } from "../core/dialogs.js";
import { progress, showError } from "../core/feedback.js";
import { t } from "../core/language.js";
import { go } from "../core/router.js";
import { photoName, stageAddress } from "./state.js";

/**
 * Opens the stage with this image, and goes there. What would change something for the others is asked first.
 * @param {{api: import("../core/api.js").Api, me?: import("../core/types.js").Me, image: {hash: string, name: string}}} options
 * @returns {Promise<boolean>} Whether it went to the stage.
 */
export async function putOnStage({ api, image }) {
  let bar;
  try {
    const [stage, details] = await Promise.all([api.get("api/stage"), api.get(`api/image/${image.hash}`)]);
    // The stage starts from the picture that the album shows.
    const { stack } = details.image;
    const picture = (stack?.part === "top" && stack.shows) || image;
    if (stage.hash !== picture.hash) {
      const isFilm = details.image.media?.startsWith("video/");
      if (isFilm && !(await askAboutClip())) return false;
      if (stage.image && !(await askAboutClosing(photoName(stage)))) return false;
      if (stage.image) await api.run("stage", { act: "close" });
      bar = progress(isFilm ? t("Making a clip of the video") : t("Edit together"));
      await api.run("stage", { act: { open: { name: details.image.name } } });
    }
    go(stageAddress(api));
    return true;
  } catch (error) {
    showError(error);
    return false;
  } finally {
    bar?.end();
  }
}

const askAboutClip = () =>
  confirm({
    title: t("Add a clip of this video to the album?"),
    text: t("You edit its first 20 seconds, without sound. All members get that clip."),
    yes: t("Add the clip"),
  });

/** @param {string} name */
const askAboutClosing = (name) =>
  confirm({
    title: t("Another photo is being edited together"),
    text: t("This ends the editing of {name} for everybody.", { name }),
    yes: t("Edit this one"),
    danger: true,
  });
