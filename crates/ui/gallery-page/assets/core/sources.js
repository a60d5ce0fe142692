// How the timeline and the viewer get what is at an address. A published album replaces these, since its files must be decrypted.

/** @typedef {{onCopying: (share: number | null) => void, signal: AbortSignal}} FilmOptions */
/** @typedef {{onProgress?: (progress: {done: number, total: number}) => unknown, signal?: AbortSignal}} BlobOptions */

export const sources = {
  /** Resolves when the picture has its `src`. @type {(picture: HTMLImageElement, address: string) => Promise<void>} */
  show: async (picture, address) => void (picture.src = address),

  /** Ends the picture's download. @type {(picture: HTMLImageElement) => void} */
  drop: (picture) => picture.removeAttribute("src"),

  /** @type {(address: string, options?: BlobOptions) => Promise<Blob>} */
  async blob(address, { signal } = {}) {
    const answer = await fetch(address, { signal });
    if (!answer.ok) throw new Error(`refused with status ${answer.status}`); // untranslated
    return answer.blob();
  },

  /**
   * The addresses at which a film is tried, one after the other. Null where the node serves films.
   * @type {((hash: string, options: FilmOptions) => AsyncIterable<string>) | null}
   */
  film: null,
};
