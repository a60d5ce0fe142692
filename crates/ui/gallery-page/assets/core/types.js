// The shapes of what the server sends, and of what a view is given. Types only.
// `scripts/lint.sh javascript` writes replies.ts from the structs in Rust, whose comments explain the keys. A browser gets only the keys
// that `peer/tests/tidy/page_list.txt` lists.

/** @import * as Rust from "../../replies.js" */

/**
 * The reply to each command of `api/command`.
 * @typedef {{
 *   "stage": Rust.StageState,
 *   "info": Rust.ImageInfo,
 *   "verify": Rust.VersionVerdict,
 *   "set-name": Rust.ChosenName,
 *   "tags": Rust.TagList,
 *   "comments": Rust.CommentList,
 *   "find": Rust.HitList,
 *   "tiles": Rust.TilePage,
 *   "only-here": Rust.TilePage,
 *   "index": Rust.IndexQuestion | Rust.IndexReport,
 *   "index-faces": Rust.IndexedFaces,
 *   "faces": Rust.FaceList,
 *   "name-faces": Rust.NotedImages,
 *   "map-places": Rust.PlaceOverview,
 *   "map-window": Rust.MapMarks,
 *   "duplicates": Rust.DuplicateGroups,
 *   "keep-best": Rust.KeptBest,
 *   "say": Rust.ChatLine,
 *   "chat": Rust.ChatLines,
 *   "unread": Rust.UnreadList,
 *   "remove-chat": Rust.DoneMessage,
 *   "held": Rust.HeldList,
 *   "recovery-words": Rust.AccountWords,
 *   "change-password": Rust.ChangedPassword,
 *   "approve-device": Rust.DeviceCode,
 *   "approval": Rust.ApprovedDevice,
 *   "revoke-device": Rust.RevokedDevice,
 *   "link": Rust.RecoveredAccount,
 *   "recover": Rust.RecoveredAccount,
 *   "notices": Rust.NoticeSwitches,
 *   "devices": Rust.DeviceList,
 *   "join": Rust.JoinedAlbum | Rust.RecoveredAccount,
 *   "list": Rust.Albums,
 *   "quit-album": Rust.QuitReport,
 *   "hand-over": Rust.HandedOver,
 *   "continue-album": Rust.ContinuedAlbums,
 *   "follow-albums": Rust.FollowedAlbums,
 *   "invite": Rust.InviteCode,
 *   "invite-back": Rust.InviteCode,
 *   "invite-link": Rust.MadeLink,
 *   "invites": Rust.InviteList,
 *   "cancel-invite": Rust.DoneMessage,
 *   "last-copies": Rust.LastCopyList,
 *   "connect": Rust.NewConnection,
 *   "connections": Rust.ConnectionList,
 *   "before-letting-in": Rust.DoneMessage,
 *   "feeders": Rust.ConnectionList,
 *   "invite-tv": Rust.TvAddress,
 *   "admit-tv": Rust.TvEntry,
 *   "storage": Rust.StorageUse,
 *   "holders": Rust.HolderList,
 *   "health": Rust.LibraryHealth,
 *   "publish": Rust.PublishedLink,
 *   "web-space": Rust.WebSpaceReport,
 *   "test-place": Rust.WebSpaceReport,
 *   "guest-link": Rust.GuestLinkEntry,
 *   "published": Rust.PublishedList,
 *   "change-link": Rust.ChangedLink,
 *   "answers": Rust.AnswerList,
 *   "view-link": Rust.VisitorView,
 *   "vaults": Rust.VaultList,
 *   "add-vault": Rust.AddedVault,
 *   "add-library": Rust.AddedLibrary,
 *   "pin": Rust.PinnedImages,
 *   "free-space": Rust.FreedSpace,
 *   "purge": Rust.PurgedImages & Pick<Rust.Warnings, "still_shown">,
 *   "purges": Rust.PurgeList,
 *   "call-back": Rust.RestoredImages,
 *   "filter": Rust.ChangeReport,
 *   "chapters": Rust.ChapterList,
 *   "whole-trash": Rust.TrashContents,
 *   "set-aside": Rust.SetAsideList,
 *   "restore-set-aside": Rust.ChangeReport,
 *   "delete-set-aside": Rust.DeletedSetAside,
 *   "log": Omit<Rust.History, "entries"> & {entries: (Rust.History["entries"][number] & {text: string, pictures: ImageId[], may_undo: boolean})[]},
 * }
 * & Record<"rate" | "take-heart-back" | "remove" | "restore" | "undo", Rust.ChangeReport>
 * & Record<"tag" | "untag" | "caption" | "comment" | "set-date" | "set-place" | "set-top" | "rename-image" | "turn", Rust.NotedImages>
 * & Record<`${"name" | "unname" | "rename" | "split" | "hide" | "forget"}-person` | "merge-people" | "forbid-faces", Rust.NotedImages>
 * & Record<"chapter" | "arrange", Rust.ChangedOrder>
 * & Record<"people" | "people-in", Rust.PeopleList>
 * & Record<"copy-image" | "move-image", Rust.CopiedImages>
 * & Record<"rename-album" | "describe-album" | "set-cover" | "delete-album", Rust.ChangedAlbum>
 * & Record<"register" | "login" | "begin", Rust.Session>
 * & Record<"create-album" | "enter-album", Rust.EnteredAlbum>
 * & Record<"set-role" | "remove-user", Rust.Membership>
 * & Record<"remove-vault" | "trust-vault", Rust.DoneMessage>
 * } Commands
 */

/**
 * The reply to a command that names photos and no album. It also has the lists in the replies of all its albums.
 * @typedef {Rust.ChangedPhotos & Partial<Pick<Rust.NotedImages, "undated" | "places" | "unchanged">
 *   & Pick<Rust.ChangeReport, "images" | "already" | "without_copy">
 *   & Pick<Rust.PurgeQuestion, "overruled" | "set_aside_by" | "also_in" | "former_vaults" | "successions">>} ChangedPhotos
 */

/**
 * What these commands reply as long as they have no `consent`. A purge of nothing has no `fingerprint`.
 * @typedef {{"purge": Rust.PurgeQuestion, "quit-album": Rust.QuitQuestion, "follow-albums": Rust.FollowQuestion}} Questions
 */

/**
 * @template {keyof Commands} Name
 * @template Fields
 * @typedef {Name extends keyof Questions ? (Fields extends {consent: unknown} ? Commands[Name] : Questions[Name]) : Commands[Name]} Reply
 */

/**
 * @typedef {object} RecipeWords
 * @property {Record<string, string>} filters The English label of each filter.
 * @property {Record<string, string>} choices The same for the words that `style` and `background` take.
 * @property {{label: string, recipe: string}[]} looks
 * @property {Record<string, {kind: string, rank: number | null}>} roles By filter: what it is in an edit (`order.js`).
 * @property {Record<string, number>} lengths By filter: which of its parameters counts pixels.
 * @property {Record<string, [string, number, number, number | null][]>} sliders By filter: each number's name, bounds and default.
 * @property {number} example_side The long side of a photo for which the catalog's examples look good.
 * @property {number} style_side The long side to which a photo is reduced for a style.
 */

/**
 * The reply of each other route.
 * @typedef {{
 *   "api/home": Rust.HomeAnswer,
 *   "api/successions": Rust.SuccessionNotes,
 *   "api/me": Rust.StandingAnswer,
 *   "api/images": Rust.Images,
 *   "api/months": Rust.MonthCounts,
 *   "api/tiles": Rust.TilePage,
 *   "api/members": Rust.MemberList,
 *   "api/stage": Rust.StageState & {now: string},
 *   "api/filters": Rust.FilterList,
 *   "api/recipe-words": RecipeWords,
 *   "api/recipe": {recipe: string},
 *   "api/places": {places: {name: string, position: string}[]},
 *   "api/download": Rust.PreparedDownload,
 *   "api/guest-links": Rust.GuestLinkList,
 *   "api/guest-links/make": Rust.GuestLinkEntry,
 *   "api/guest-links/end": Rust.GuestLinkList,
 *   "api/browsers/away": {url: string},
 *   "api/browsers/end": Rust.BrowserList,
 *   "api/computer/words-kept": {},
 *   "api/computer/service": Rust.ServiceReport,
 *   "api/computer/folders": {folders: string[]},
 *   "api/computer/last-backup": {last: {folder: string, at: string} | null},
 *   "api/computer/backup": Rust.BackupReport,
 *   "api/computer/restore": Rust.RestoreReport,
 *   "api/household": Rust.HouseholdList,
 *   "api/household/add": Rust.PersonsCode,
 *   "api/household/code": Rust.PersonsCode,
 *   "api/household/remove": Rust.RemovedPerson,
 *   "api/person/words": Rust.AccountWords,
 *   "api/person/words-kept": {},
 *   "api/uploads/add": Rust.AddAnswer,
 *   "api/uploads/check": {files: Rust.OfferState[]},
 *   "api/uploads/drop": {},
 *   "api/browsers": Pick<Rust.BrowserList, "browsers"> & {this: string, away: string | null},
 *   "api/browsers/pair": {id: string, url: string, phone: NonNullable<Rust.GalleryPage["phone"]>},
 *   "map/countries-50m.json": unknown,
 *   [image: `api/image/${string}`]: Rust.ImageDetails,
 *   [talk: `api/talk/${string}`]: Rust.GuestLines,
 *   [position: `api/position/${string}`]: Rust.TilePage,
 * }} Routes
 */

/** @typedef {Omit<Rust.Tile, "author"> & Partial<Rust.Tile> & {is_favourite?: boolean, isUnlisted?: boolean}} Tile One picture of the timeline. A stack is one tile. */

/**
 * The answer of `api/me`. The router keeps it current while a view is shown. A guest has no user and no role.
 * Among all photos there is no role either, and `cards` has all albums.
 * @typedef {Pick<Rust.StandingAnswer, "album" | "word"> & Partial<Rust.StandingAnswer>
 *   & {cards?: Album[], guest?: boolean, published?: boolean, may_add?: boolean, may_send?: boolean, may_comment?: boolean, may_download?: boolean}} Me
 */

/** @typedef {Rust.HomeAnswer} Home */
/** @typedef {Home["albums"][number]} Album */
/** @typedef {Album["members"][number]} Member */

/** @typedef {{hash: string, name: string}} ImageId */
/** @typedef {{kind: string, album?: string, album_id?: string} & Record<string, any>} Notice As `watch --json` prints it. */
/** @typedef {Rust.Progress} Progress */
/** @typedef {import("./api.js").Api} Api */

/**
 * What a view's `show` is given. Outside an album `api` is `home`, and `me` is the answer of `api/home`.
 * @typedef {object} ViewContext
 * @property {Api} api
 * @property {Me} me
 * @property {string} [name] That of its place.
 * @property {string[]} parts The address after the part that names the view.
 * @property {AbortSignal} signal Aborts when the view is left.
 */

/** @typedef {{navigate(parts: string[]): unknown}} View */

export {};
