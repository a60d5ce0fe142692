// The shapes of what the server sends, and of what a view is given. Types only.

/**
 * One picture of the timeline. A stack is one tile.
 * @typedef {object} Tile
 * @property {string} hash
 * @property {string} name
 * @property {number | null} width As shown, after the turn.
 * @property {number | null} height
 * @property {number} turn Degrees clockwise.
 * @property {string | null} taken Local time where it was taken, as `2024-07-03T18:12:44`.
 * @property {"photo" | "film" | "clip" | "other"} kind
 * @property {number} [duration_ms]
 * @property {string} [live] Hash of its Live film.
 * @property {number} [beneath] Number of files beneath it in its stack.
 * @property {number} [versions]
 * @property {number} [stars] Mean of all ratings.
 * @property {number} [comments]
 * @property {string} [caption]
 * @property {boolean} local Whether its bytes are on this machine.
 * @property {number} copies Number of machines that have it.
 * @property {boolean} [is_new]
 * @property {string} [author]
 */

/**
 * The answer of `api/me`. The router keeps it current while a view is shown. A guest has no user and no role.
 * @typedef {object} Me
 * @property {string} album The album's name.
 * @property {string | null} [user]
 * @property {string} [role] `none`, `viewer`, `contributor`, `curator` or `owner`.
 * @property {string} [may] What the role allows, in words.
 * @property {string | null} [why] Why the role is `none`.
 * @property {string} word
 * @property {number} largest Size of the largest file that can be uploaded, in bytes.
 * @property {boolean} [guest]
 * @property {boolean} [may_add]
 * @property {boolean} [may_download]
 */

/** @typedef {{label: string | null, online: boolean, here: boolean}} Machine `here`: it is the one that serves this page. */
/** @typedef {{name: string, role: string, online: boolean, machines: Machine[]}} Member */

/**
 * @typedef {object} Album
 * @property {string} id
 * @property {string} name
 * @property {string | null} description
 * @property {{hash: string, turn: number} | null} cover
 * @property {number} count
 * @property {string} role
 * @property {string} owner
 * @property {string | null} first Day of its oldest photo.
 * @property {string | null} last
 * @property {Member[]} members
 * @property {boolean} deleted
 */

/**
 * The answer of `api/home`.
 * @typedef {object} Home
 * @property {string} word
 * @property {number} largest
 * @property {string | null} user Who is logged in.
 * @property {string | null} account Whose home this is, also while they are logged out.
 * @property {{id: string, name: string, owner: string}[]} invited Albums that the user was let into and has not opened here.
 * @property {string | null} start_album
 * @property {Album[]} albums
 */

/** @typedef {{hash: string, name: string}} ImageId */
/** @typedef {{kind: string, album?: string, album_id?: string} & Record<string, any>} Notice As `watch --json` prints it. */
/** @typedef {{doing: string, done: number, total: number, unit: string}} Progress */
/** @typedef {import("./api.js").Api} Api */

/**
 * What a view's `show` is given. Outside an album `api` is `home`, and `me` is the answer of `api/home`.
 * @typedef {object} ViewContext
 * @property {Api} api
 * @property {Me} me
 * @property {string[]} parts The address after the part that names the view.
 * @property {AbortSignal} signal Aborts when the view is left.
 */

/** @typedef {{navigate(parts: string[]): unknown}} View */

export {};
