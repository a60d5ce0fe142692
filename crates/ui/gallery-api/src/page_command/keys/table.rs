//! The keys that browsers get of each type of reply. A key or a type that is not listed here stays on this computer.

use super::{GivenKeys, question, reply};
use crate::page_command::ChangedPhotos;
use crate::web::browse::{MonthCounts, TilePage};
use crate::web::change_report::ChangeReport;
use crate::web::page_find::{HitList, MapMarks, PlaceOverview};
use crate::web::set_aside::SetAsideList;
use crate::web::unread::UnreadList;
use crate::web::whole_trash::TrashContents;
use albums_commands::albums::about::ChangedAlbum;
use albums_commands::albums::entering::EnteredAlbum;
use albums_commands::albums::list::Albums;
use albums_commands::copying::CopiedImages;
use albums_commands::images::details::ImageDetails;
use albums_commands::images::get_images::Images;
use albums_commands::images::info::ImageInfo;
use albums_commands::notes::comments::CommentList;
use albums_commands::notes::naming::list_people::PeopleList;
use albums_commands::notes::tags::TagList;
use albums_commands::notes::writing::NotedImages;
use backup_commands::{MadeBackup, RestoredBackup};
use commands_core::printing::done::DoneMessage;
use editing_commands::editing::stage::StageState;
use editing_commands::editing::verify::VersionVerdict;
use guests_commands::browsers::BrowserList;
use guests_commands::guests::guest_link::GuestLinkEntry;
use guests_commands::guests::guest_links::GuestLinkList;
use guests_commands::guests::guest_talk::GuestLines;
use guests_commands::tv::{TvAddress, TvEntry};
use history_commands::history::log::History;
use history_commands::purge::purge_images::{PurgeQuestion, PurgedImages};
use history_commands::purge::purges::PurgeList;
use history_commands::purge::restore::RestoredImages;
use history_commands::purge::trash::TrashList;
use members_commands::account::Session;
use members_commands::account::approve_device::{ApprovedDevice, DeviceCode};
use members_commands::account::change_password::ChangedPassword;
use members_commands::account::devices::DeviceList;
use members_commands::account::new_device::RecoveredAccount;
use members_commands::account::recovery_words::AccountWords;
use members_commands::account::revoke_device::RevokedDevice;
use members_commands::account::set_name::ChosenName;
use members_commands::people::chat::{ChatLine, ChatLines};
use members_commands::people::held::HeldList;
use members_commands::people::invite::InviteCode;
use members_commands::people::invite_link::MadeLink;
use members_commands::people::invites::InviteList;
use members_commands::people::join::{JoinedAlbum, NewAccount};
use members_commands::people::members::MemberList;
use members_commands::people::membership::Membership;
use phones_commands::connect::NewConnection;
use phones_commands::connections::ConnectionList;
use publish_commands::answering::list_answers::AnswerList;
use publish_commands::change_link::ChangedLink;
use publish_commands::list_published::{PublishedLink, PublishedList};
use publish_commands::view_link::VisitorView;
use publish_commands::web_space::WebSpaceReport;
use quitting_commands::quit_album::{QuitQuestion, QuitReport};
use search_commands::duplicates::DuplicateGroups;
use search_commands::faces::index_faces::{FacesQuestion, IndexedFaces};
use search_commands::faces::list_faces::FaceList;
use search_commands::index::{IndexQuestion, IndexReport};
use search_commands::keep_best::KeptBest;
use status_commands::health::LibraryHealth;
use status_commands::household::{HouseholdList, PersonsCode, RemovedPerson};
use status_commands::notices::NoticeSwitches;
use storage_commands::delete_set_aside::DeletedSetAside;
use storage_commands::free_space::FreedSpace;
use storage_commands::holders::HolderList;
use storage_commands::last_copies::LastCopyList;
use storage_commands::pin::PinnedImages;
use storage_commands::storage::StorageUse;
use succession_commands::continue_album::ContinuedAlbums;
use succession_commands::follow_albums::{FollowQuestion, FollowedAlbums};
use succession_commands::hand_over::HandedOver;
use succession_commands::successions::SuccessionNotes;
use vaults_commands::add_library::AddedLibrary;
use vaults_commands::add_vault::AddedVault;
use vaults_commands::list_vaults::VaultList;
use vaults_commands::remove_vault::RemovedVault;

pub(super) const REPLIES: &[GivenKeys] = &[
    // Images.
    reply::<DoneMessage>("done"),
    reply::<Images>("album images total offset in_album stacked sort held"),
    reply::<ImageInfo>(
        "album image source versions ratings others names is_date_mended guest added_as taken_by_file \
         taken_from place position place_from camera lens exposure",
    )
    .visitor_details("overruled carried_by")
    .full_details("recoverable"),
    reply::<ImageDetails>("album image source versions ratings others names is_date_mended guest elsewhere"),
    reply::<ChangedPhotos>("done first_name albums commands failed last_copies left_in_trash"),
    reply::<ChangeReport>(
        "album done did commands already failed images replacement_seen_by effect lacks_originals without_copy",
    )
    .visitor_details(
        "later_work nobody_found same_file_as edited links_of_others public_links unchanged hint",
    )
    .full_details("unedited replaced lab_notes first_frame_only"),
    reply::<NotedImages>("album field id changed unchanged undated places replacement_seen_by")
        .visitor_details("kept_edits links_of_others"),
    reply::<CopiedImages>("album to to_id moved id copied already left seen_by stripped")
        .visitor_details("stars_left comments_left")
        .full_details("comments_quoted"),
    reply::<StageState>(
        "album image hash is_turned term coordinator performer queue round style made result present \
         events",
    )
    .visitor_details("edit_of nobody_found same_file_as edited links_of_others public_links unchanged hint")
    .full_details("next_picture newer_picture keep_id unedited replaced lab_notes first_frame_only"),
    reply::<VersionVerdict>(
        "album name hash source version_of recipe pixel_engine verified differs step why",
    ),
    reply::<TagList>("album tags"),
    reply::<CommentList>("album name hash comments removed id"),
    reply::<PeopleList>("album people total faces_forbidden"),
    // Finding.
    reply::<MonthCounts>("total months mark new_count on_this_day"),
    reply::<TilePage>("total offset tiles").visitor_details("favourites"),
    reply::<HitList>(
        "total files months title places bounds weaker indexed model_bytes content_failure unwanted read \
         unmatched",
    )
    .full_details("unreadable_words"),
    reply::<PlaceOverview>("places total placed unread bounds"),
    reply::<MapMarks>("clusters towns"),
    reply::<DuplicateGroups>("album groups images total offset in_album spare_bytes compared undecided"),
    reply::<KeptBest>("album id groups left skipped edited may_join_links compared undecided")
        .visitor_details("chosen_links"),
    reply::<IndexReport>("model has_model downloaded_bytes freed_bytes albums stopped"),
    question::<IndexQuestion>("bytes source folder"),
    reply::<IndexedFaces>("album state counts downloaded_bytes stopped"),
    question::<FacesQuestion>("download"),
    reply::<FaceList>("album state download_bytes sources counts suggestions groups total is_single"),
    // Chat and history.
    reply::<ChatLine>("album user at text"),
    reply::<ChatLines>("album lines total"),
    reply::<UnreadList>("albums"),
    reply::<History>("album entries offset more")
        .visitor_details("archived_from overruled inherited")
        .full_details("without_original merges graph"),
    reply::<HeldList>("album act held dropped"),
    reply::<GuestLines>("lines"),
    // The account.
    reply::<Session>("user user_id device central registered recovery_words needs_change_password"),
    reply::<ChosenName>("user name shown"),
    reply::<DeviceList>("user devices complete"),
    reply::<AccountWords>("user recovery_words central"),
    reply::<ChangedPassword>("user escrow other_devices"),
    reply::<DeviceCode>("user code expires central network"),
    reply::<ApprovedDevice>("label device"),
    reply::<RevokedDevice>("label device albums announced last_copies unread_vaults")
        .visitor_details("shut_out")
        .full_details("also_revoked not_revoked household_unread"),
    reply::<RecoveredAccount>("user user_id device label central albums search vault").full_details(
        "distinct_photos recovered_people people_to_recover links_left_behind vault_settings \
         vault_central albums_not_found open_purges on_hold also_revoked not_revoked household_unread \
         member_search",
    ),
    reply::<NoticeSwitches>("albums"),
    reply::<NewAccount>("session"),
    reply::<JoinedAlbum>("album album_id owner by role members images session already"),
    // Albums and members.
    reply::<Albums>("albums quitting"),
    reply::<EnteredAlbum>("album album_id owner role members images distinct created deleted"),
    reply::<ChangedAlbum>("album album_id id changed was description cover cover_hash deleted"),
    question::<QuitQuestion>(
        "album album_id here deleted bytes last_copies unconfirmed own_originals unsent only_in_vaults",
    ),
    reply::<QuitReport>(
        "album album_id bytes last_copies set_aside unsent only_in_vaults pending still_member",
    ),
    reply::<HandedOver>("heir albums skipped taken_back"),
    reply::<ContinuedAlbums>("albums failed"),
    question::<FollowQuestion>("albums failed"),
    reply::<FollowedAlbums>("albums failed"),
    reply::<SuccessionNotes>("notes followed splits owners_heard"),
    reply::<InviteCode>("code number album role expires central network uses central_away back"),
    reply::<InviteList>("invites"),
    reply::<MadeLink>("link number album role uses expires vault needs_place"),
    reply::<MemberList>("album owner members paused void_removals published"),
    reply::<Membership>("album user role was announced last_copies vaults unread_vaults")
        .visitor_details("shut_out void_removal")
        .full_details("other_albums still_paused"),
    reply::<LastCopyList>("holder last_copies in_trash within_reach bytes unread_vaults"),
    // Browsers, phones, televisions and links.
    reply::<BrowserList>("browsers ended"),
    reply::<NewConnection>(
        "id url lasting_url dav user password code fingerprint connection is_renewed strips_places",
    ),
    reply::<ConnectionList>("connections watched_folders ended fed_album further"),
    reply::<TvAddress>("url album reach served until"),
    reply::<TvEntry>("id url machine album album_id label served made until"),
    reply::<GuestLinkEntry>(
        "id url album album_id label may_add bytes_left may_download may_comment sees_names chosen reach \
         served lacks_ffmpeg made until",
    ),
    reply::<GuestLinkList>("links tvs ended"),
    reply::<WebSpaceReport>("place url files bytes tested problem cautions has_answer_key")
        .full_details("sending"),
    reply::<PublishedLink>(
        "id url album album_id label place has_password originals names is_selection selection chosen \
         cautions made until state images bytes files lacking left_out error problem answers",
    ),
    reply::<PublishedList>("links elsewhere ended given_up left_behind cautions")
        .full_details("over_limit refused_answers"),
    reply::<ChangedLink>("link is_dry_run gained lost widened replaces is_former_open"),
    reply::<AnswerList>("album senders change id").full_details("over_limit refused_answers"),
    reply::<VisitorView>("album description originals photos withheld problem"),
    // Vaults, and what this computer keeps.
    reply::<RemovedVault>("done"),
    reply::<VaultList>("album vaults"),
    reply::<AddedVault>("album vault created shared own_credentials moved_from"),
    reply::<AddedLibrary>(
        "name kind place created previews_only albums bytes new_secret albums_with_old_secret moved_from \
         closed household",
    ),
    reply::<StorageUse>("bytes limit copies other_bytes disk_room albums set_aside"),
    reply::<LibraryHealth>("safety jobs")
        .visitor_details("cautions successions missing_albums further_copies unlisted_files access")
        .full_details("household rehearsals"),
    reply::<HolderList>("album images total offset in_album")
        .visitor_details("verdicts gone_on counts_further_copies")
        .full_details("recoverable"),
    reply::<PinnedImages>("album pinned names missing_bytes"),
    reply::<FreedSpace>("album freed bytes kept pinned needed only_on_this_computer"),
    // The trash.
    reply::<TrashList>("album images offset total expires_after")
        .full_details("overruled inherited earlier_edits"),
    reply::<TrashContents>("photos removed moved albums"),
    reply::<RestoredImages>("album restored"),
    question::<PurgeQuestion>("album images last_copies delay fingerprint")
        .visitor_details("successions former_vaults overruled")
        .full_details("set_aside_by also_in recoverable"),
    reply::<PurgedImages>("album id purged left last_copies delay devices")
        .visitor_details("successions former_vaults overruled")
        .full_details("set_aside_by also_in recoverable"),
    reply::<PurgeList>("album purges total").visitor_details("successions former_vaults purged_edits"),
    reply::<SetAsideList>("folders"),
    reply::<DeletedSetAside>("deleted bytes"),
    // Backups and the household.
    reply::<MadeBackup>(
        "dir copied copied_bytes already kept lacking damaged has_settings has_central private stopped \
         household",
    ),
    reply::<RestoredBackup>(
        "home user made albums files damaged lacking central other_central settings unused_settings \
         stopped household",
    ),
    reply::<HouseholdList>("people bytes"),
    reply::<PersonsCode>("name home added albums url phone served home_fails vault_error"),
    reply::<RemovedPerson>("name backup set_aside recovery_words"),
];
