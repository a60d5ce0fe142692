//! Users and rights on Windows. A user or group is a *SID*. A *security descriptor* holds an object's owner and its *ACL*, the list
//! of who may do what with it.

use std::ffi::c_void;
use std::os::windows::io::{AsRawHandle as _, BorrowedHandle};
use std::ptr::{null, null_mut};
use std::sync::LazyLock;
use std::{fmt, io};

use windows_sys::Win32::Foundation::{HANDLE, LocalFree};
use windows_sys::Win32::Security::Authorization::{
    ConvertStringSecurityDescriptorToSecurityDescriptorW, GetSecurityInfo, SDDL_REVISION_1, SE_FILE_OBJECT,
    SetSecurityInfo,
};
use windows_sys::Win32::Security::{
    ACCESS_ALLOWED_ACE, ACE_HEADER, DACL_SECURITY_INFORMATION, GetAce, GetSecurityDescriptorDacl,
    GetTokenInformation, OWNER_SECURITY_INFORMATION, PROTECTED_DACL_SECURITY_INFORMATION, PSID,
    SECURITY_ATTRIBUTES, SID, SetKernelObjectSecurity, TOKEN_QUERY, TOKEN_USER, TokenUser,
};
use windows_sys::Win32::System::Threading::{
    GetCurrentProcess, OpenProcess, OpenProcessToken, PROCESS_QUERY_LIMITED_INFORMATION,
};

use super::{check, check_code, owned, wide};

/// `SID_MAX_SUB_AUTHORITIES`.
const PARTS_MAX: usize = 15;
/// `ACCESS_DENIED_ACE_TYPE` and `ACCESS_ALLOWED_ACE_TYPE`.
const DENIES: u8 = 1;
const ALLOWS: u8 = 0;

/// A user or a group. It is shown as Windows' tools show it: `S-1-5-21-…-1001`.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct Sid {
    authority: u64,
    parts: [u32; PARTS_MAX],
    part_count: usize,
}

impl Sid {
    pub(crate) const EVERYONE: Sid = Sid::new(1, &[0]);
    pub(crate) const SYSTEM: Sid = Sid::new(5, &[18]);
    pub(crate) const ADMINISTRATORS: Sid = Sid::new(5, &[32, 544]);
    /// In an ACL these two stand for the object's owner.
    pub(crate) const FOR_THE_OWNER: [Sid; 2] = [Sid::new(3, &[0]), Sid::new(3, &[4])];

    const fn new(authority: u64, given: &[u32]) -> Sid {
        let mut parts = [0; PARTS_MAX];
        parts.split_at_mut(given.len()).0.copy_from_slice(given);
        Sid { authority, parts, part_count: given.len() }
    }

    /// # Safety
    ///
    /// `sid` points to a valid SID.
    unsafe fn read(sid: PSID) -> Sid {
        let sid = sid.cast::<SID>();
        // SAFETY: a SID is followed by as many parts as it says.
        unsafe {
            let authority =
                (*sid).IdentifierAuthority.Value.iter().fold(0, |sum, byte| sum << 8 | u64::from(*byte));
            let part_count = usize::from((*sid).SubAuthorityCount).min(PARTS_MAX);
            Sid::new(
                authority,
                std::slice::from_raw_parts((&raw const (*sid).SubAuthority).cast(), part_count),
            )
        }
    }

    /// The last part, which tells the users of one machine apart.
    pub(crate) fn number(self) -> u32 {
        self.parts[..self.part_count].last().copied().unwrap_or_default()
    }

    /// The user with whose rights this process runs.
    pub(crate) fn own() -> Sid {
        // SAFETY: the call has no conditions.
        static OWN: LazyLock<Sid> = LazyLock::new(|| {
            Sid::of_open_process(unsafe { GetCurrentProcess() }).expect("a process can read its own token")
        });
        *OWN
    }

    /// The user with whose rights a process runs.
    pub fn of_process(process_id: u32) -> io::Result<Sid> {
        // SAFETY: the handle is new.
        let process = unsafe { owned(OpenProcess(PROCESS_QUERY_LIMITED_INFORMATION, 0, process_id)) }?;
        Sid::of_open_process(process.as_raw_handle())
    }

    fn of_open_process(process: HANDLE) -> io::Result<Sid> {
        // Room for a `TOKEN_USER` and the longest SID, aligned for pointers.
        let mut user = [0_usize; 32];
        let (mut token, mut len) = (null_mut(), size_of_val(&user) as u32);
        // SAFETY: the token is new, the buffer is as long as is said, and the SID lies in it.
        unsafe {
            check(OpenProcessToken(process, TOKEN_QUERY, &mut token))?;
            let token = owned(token)?;
            check(GetTokenInformation(
                token.as_raw_handle(),
                TokenUser,
                user.as_mut_ptr().cast(),
                len,
                &mut len,
            ))?;
            Ok(Sid::read((*user.as_ptr().cast::<TOKEN_USER>()).User.Sid))
        }
    }

    /// The owner of an open file or pipe.
    pub(crate) fn owner_of_handle(handle: BorrowedHandle<'_>) -> io::Result<Sid> {
        Ok(Rights::of(handle)?.owner)
    }
}

impl fmt::Display for Sid {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "S-1-{}", self.authority)?;
        self.parts[..self.part_count].iter().try_for_each(|part| write!(f, "-{part}"))
    }
}

/// A security descriptor that Windows has allocated.
struct Descriptor(*mut c_void);

// SAFETY: it is plain memory, which is only read.
unsafe impl Send for Descriptor {}
// SAFETY: as above.
unsafe impl Sync for Descriptor {}

impl Drop for Descriptor {
    fn drop(&mut self) {
        // SAFETY: it came from `LocalAlloc`, and is not used again.
        unsafe { LocalFree(self.0) };
    }
}

/// Whose an object is, and who may use it. On a file system without rights, such as FAT, both is everyone.
pub(crate) struct Rights {
    pub(crate) owner: Sid,
    /// All who have any right.
    pub(crate) allowed: Vec<Sid>,
}

impl Rights {
    pub(crate) fn of(handle: BorrowedHandle<'_>) -> io::Result<Rights> {
        let (mut owner, mut acl, mut descriptor) = (null_mut(), null_mut(), Descriptor(null_mut()));
        let (handle, wanted) =
            (handle.as_raw_handle(), OWNER_SECURITY_INFORMATION | DACL_SECURITY_INFORMATION);
        // SAFETY: the owner, the ACL and its entries lie in the descriptor, which lives until the end.
        unsafe {
            let (group, audits) = (null_mut(), null_mut());
            check_code(GetSecurityInfo(
                handle, SE_FILE_OBJECT, wanted, &mut owner, group, &mut acl, audits, &mut descriptor.0,
            ))?;
            let owner = if owner.is_null() { Sid::EVERYONE } else { Sid::read(owner) };
            if acl.is_null() {
                return Ok(Rights { owner, allowed: vec![Sid::EVERYONE] });
            }
            let mut allowed = Vec::new();
            for index in 0..(*acl).AceCount {
                let mut entry = null_mut();
                check(GetAce(acl, index.into(), &mut entry))?;
                match (*entry.cast::<ACE_HEADER>()).AceType {
                    DENIES => {}
                    ALLOWS => allowed
                        .push(Sid::read((&raw mut (*entry.cast::<ACCESS_ALLOWED_ACE>()).SidStart).cast())),
                    // An entry with a condition may let in anybody.
                    _ => allowed.push(Sid::EVERYONE),
                }
            }
            Ok(Rights { owner, allowed })
        }
    }
}

/// A security descriptor by which an object belongs to this user, and nobody else has a right to it. It inherits nothing.
pub(crate) struct OnlyThisUser(Descriptor);

impl OnlyThisUser {
    /// For a file, a pipe or an event.
    pub(crate) fn new() -> io::Result<Self> {
        Self::with_flags("")
    }

    /// For a folder: the files and folders in it inherit the rights.
    pub(crate) fn inherited() -> io::Result<Self> {
        Self::with_flags("OICI")
    }

    fn with_flags(flags: &str) -> io::Result<Self> {
        // In the Security Descriptor Definition Language: the Owner, and a Protected DACL that Allows All File rights.
        let text = wide(format!("O:{user}D:P(A;{flags};FA;;;{user})", user = Sid::own()));
        let mut descriptor = Descriptor(null_mut());
        // SAFETY: the text ends with a zero.
        check(unsafe {
            ConvertStringSecurityDescriptorToSecurityDescriptorW(
                text.as_ptr(),
                SDDL_REVISION_1,
                &mut descriptor.0,
                null_mut(),
            )
        })?;
        Ok(OnlyThisUser(descriptor))
    }

    /// For a call that creates an object. They point into `self`.
    pub(crate) fn attributes(&self) -> SECURITY_ATTRIBUTES {
        SECURITY_ATTRIBUTES {
            nLength: size_of::<SECURITY_ATTRIBUTES>() as u32,
            lpSecurityDescriptor: self.0.0,
            bInheritHandle: 0,
        }
    }

    /// Replaces the ACL of an open file or folder. Windows passes it on to all that is in the folder.
    pub(crate) fn apply_to(&self, handle: BorrowedHandle<'_>) -> io::Result<()> {
        let (mut acl, mut is_present, mut is_default) = (null_mut(), 0, 0);
        let changed = DACL_SECURITY_INFORMATION | PROTECTED_DACL_SECURITY_INFORMATION;
        // SAFETY: the ACL lies in the descriptor.
        unsafe {
            check(GetSecurityDescriptorDacl(self.0.0, &mut is_present, &mut acl, &mut is_default))?;
            let handle = handle.as_raw_handle();
            check_code(SetSecurityInfo(
                handle,
                SE_FILE_OBJECT,
                changed,
                null_mut(),
                null_mut(),
                acl,
                null(),
            ))?;
            // Wine has just added the rights of the parent folder. This call adds nothing, but also passes nothing on.
            check(SetKernelObjectSecurity(handle, changed, self.0.0))
        }
    }
}
