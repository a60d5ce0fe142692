//! Reads the invitations and new accounts that the gallery's page sends.

use crate::account::register::Register;
use commands_core::prelude::*;

/// An invitation: a code, or a link and where its vault is. The address of a central behind a code would make this home use that
/// server from now on.
pub(crate) fn invitation(page: &mut PageInput<'_>) -> Result<(String, Option<String>)> {
    let (code, vault): (String, String) = (page.get("code")?, page.get("vault")?);
    if vault_format::Link::is_meant(&code) {
        let address = (!vault.trim().is_empty()).then(|| page.storage_address(vault.trim(), None, None));
        return Ok((code, address.transpose()?.map(|address| address.to_string())));
    }
    if code.contains('@') {
        let hint = "try the part before the @, or type in a terminal: calotype join CODE@HOST";
        return Err(Failure::new(Code::Usage, "a code with a server's address cannot be used here", hint)
            .because(Reason::CodeWithServer));
    }
    Ok((node::normalize_code(&code)?, None))
}

/// The name and the password of an account to make, which are all of its fields.
pub(crate) fn new_account(page: &mut PageInput<'_>) -> Result<Register> {
    let user = check::new_user_name(page.get::<String>("user")?.trim())?;
    let password = page.new_password("password")?;
    page.finish()?;
    Ok(Register { user, password })
}
