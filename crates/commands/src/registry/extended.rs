//! What the node does with the added flags of a request. `extension/mod.rs` explains them.

use crate::editing::filter::EditPhotos;
use crate::extension::AddedFlags;
pub use crate::extension::{ExtendedReply, ExtendedRequest as Extended};
use crate::images::export_shown::ExportShown;
use crate::images::export_tree::ExportTree;
use crate::prelude::*;
use crate::selection::at_place::AtPlace;

impl Command for Extended {
    const ACCESS: Access = Access::Terminal;

    async fn run(self, node: &Handle, progress_sender: &ProgressSender) -> Result<Reply> {
        // Each field is named, so that a new flag does not compile until it is obeyed here.
        let AddedFlags { follow, room_of_all, rating, edit, shown, tree, moving_out, only_copies } =
            self.flags;
        let mut request = *self.request;

        if room_of_all {
            crate::keep::all_albums::widen(&mut request).ok_or_else(|| not_taken("--all-albums"))?;
        }
        if let Some(kind) = edit {
            request = EditPhotos::instead_of(request, kind)
                .ok_or_else(|| not_taken("--show or --separate"))?
                .into();
        }
        if tree {
            let Request::Export(export) = request else { return Err(not_taken("--all-albums")) };
            request = ExportTree::instead_of(export)?.into();
        }
        if shown {
            request = ExportShown::instead_of(request).ok_or_else(|| not_taken("--shown"))?.into();
        }

        if follow {
            let Request::EnterAlbum(enter) = request else { return Err(not_taken("--yes")) };
            return Box::pin(super::in_node::enter_with_yes(enter, node)).await;
        }
        if moving_out {
            let Request::Backup(backup) = request else { return Err(not_taken("--to")) };
            return Box::pin(crate::backup::moving_out::back_up(backup, node, progress_sender)).await;
        }
        if only_copies.is_some() {
            let Request::RemoveVault(remove) = request else { return Err(not_taken("--yes")) };
            return Box::pin(remove.run_with(only_copies, node, progress_sender)).await;
        }

        if let Some(rating) = rating {
            if let Request::SetTop(set_top) = &mut request {
                set_top.mark_as_selection();
            }
            let (album, select) = request.selection().ok_or_else(|| not_taken("--rating"))?;
            select.look_up_rating(node, album.map(str::to_owned), rating).await?;
        }

        AtPlace::around(request).carry_out_boxed(node.clone(), progress_sender.clone()).await
    }
}

fn not_taken(flag: &str) -> Failure {
    Failure::new(Code::Usage, format!("this command does not take {flag}"), "leave it out")
}
