//! `verify-user`: checks that a user's key is really theirs, by words that both people see.
//!
//! The central server says which key belongs to a name, and it could lie. The safety words are computed from the ids of both
//! users, so the two see the same words only if each has the other's true key. This node notes which user has a name, and
//! whether the words were compared.
//!
//! Effects of `verify-user`: none.

use messages::ELSEWHERE;
use node::account::name_keys::key_changed_failure;
use node::account::safety_words;

use commands_core::prelude::*;

/// How long to wait for the central to say which account has a name. Without an answer, what this node knows counts.
const LOOKUP_WAIT: Duration = Duration::from_secs(1);

/// Safety words on one line of the page.
const WORDS_PER_LINE: usize = 6;

/// Confirm somebody's identity by comparing safety words
///
/// Both of you run this command, each with the other's name, and read the words to each other on the phone or in person. If
/// the words are the same, nobody is impersonating either of you. Confirm this with --yes, and /members then shows the
/// member as verified.
#[derive(Debug, Clone, PartialEq, Args, Serialize, Deserialize)]
#[command(after_help = "Example:
  calotype verify-user bob
  /verifyUser bob --yes")]
pub(crate) struct VerifyUser {
    /// Account name
    pub user: String,
    /// The words were compared, and are the same (--yes).
    #[arg(skip)]
    pub confirm: bool,
    /// Accept that this name now belongs to a different key; use it only if you know that the new key is correct
    #[arg(long)]
    pub accept_new_key: bool,
}

impl Typed for VerifyUser {
    arguments_are!([One(Member)]);
    const ALBUM_IN_HINTS: AlbumInHints = AlbumInHints::Never;

    fn into_task(mut self, _context: &Context<'_>) -> Result<DoorTask> {
        self.user = check::user_name(&check::without_spaces(&self.user))?;
        Ok(DoorTask::Ask(self.into()))
    }
}

#[derive(Debug, Clone, PartialEq, Serialize, Deserialize)]
pub struct SafetyWords {
    pub user: String,
    /// Id of the user whom this node knows by that name, hex.
    pub user_id: Hex<UserId>,
    /// The words of these two people, the same on both sides.
    pub words: Vec<String>,
    pub verified: bool,
    /// Id of another user who has the name now, hex. Their words are shown only after their key is accepted.
    pub changed: Option<String>,
}

impl SafetyWords {
    fn new(node: &Node, me: &UserId, user: &UserId, name: &str) -> Self {
        let words = safety_words::words_of_pair(me, user);
        Self {
            user: name.to_owned(),
            user_id: user.into(),
            words: words.split(' ').map(str::to_owned).collect(),
            verified: node.verified_users().contains(user),
            changed: None,
        }
    }
}

impl Command for VerifyUser {
    const NAME: &str = "verify-user";
    const ACCESS: Access = Access::Terminal;
    const REVEALS: Reveals<Self> = Reveals::Nothing;

    type Scope = OfHome;
    type Reply = SafetyWords;

    fn agree(&mut self) {
        self.confirm = true;
    }

    async fn run(self, call: Call<'_>) -> Result<Self::Reply> {
        let user_at_central = match central::wait_for_client(call.node, LOOKUP_WAIT).await {
            Ok(client) => client.lookup(&self.user).await.ok().map(|found| found.user),
            Err(_) => None,
        };
        let (words, durable) = call.node.with(move |node| self.read_words(node, user_at_central)).await??;
        if let Some(durable) = durable {
            wait_until_stored(durable).await?;
            call.node.with(Node::update_names).await?;
        }
        Ok(words)
    }
}

impl VerifyUser {
    /// Finds the words to compare, and notes what the user says of them. `user_at_central` is the user who has this name
    /// there; `None` if the central did not tell.
    fn read_words(
        self,
        node: &mut Node,
        user_at_central: Option<UserId>,
    ) -> Result<(SafetyWords, Option<Durable>)> {
        let name = self.user;
        let me =
            node.engine.me().map(|me| me.author.user()).ok_or_else(|| edit_failure(EditError::NoUser))?;
        let known_users = node.users_named(&name);
        let first_known = known_users.iter().next().copied();
        let user = match (user_at_central, first_known) {
            (Some(user), _) => user,
            (None, Some(user)) if known_users.len() == 1 => user,
            (None, Some(_)) => {
                let message = format!("{} members are called {name:?}", known_users.len());
                let hint = "try again when the central server can be reached";
                return Err(Failure::new(Code::Ambiguous, message, hint));
            }
            (None, None) => {
                let message = format!("nobody is called {name:?}, neither here nor on the central server");
                let hint = "check the spelling of the name";
                return Err(Failure::new(Code::NotFound, message, hint));
            }
        };
        if user == me {
            let hint = "name somebody else: \0/verifyUser bob";
            return Err(Failure::new(Code::Usage, format!("{name} is you"), hint));
        }
        // The name belongs to another key at the central than here: only the known key's words are shown.
        if let Some(former_user) = first_known
            && !known_users.contains(&user)
            && !self.accept_new_key
        {
            let words =
                SafetyWords { changed: Some(user.hex()), ..SafetyWords::new(node, &me, &former_user, &name) };
            return Err(key_changed_failure(&name).with_reply(words));
        }
        // What this node has noted: which user has the name, and whether their words were compared.
        let binding = node.name_binding(&name).filter(|binding| binding.user == user);
        let verified = self.confirm || binding.as_ref().is_some_and(|binding| binding.is_verified);
        let must_be_noted = binding.is_none_or(|binding| binding.is_verified != verified);
        let durable = must_be_noted.then(|| node.bind_name(&name, user, verified));
        Ok((SafetyWords { verified, ..SafetyWords::new(node, &me, &user, &name) }, durable))
    }
}

impl Show for SafetyWords {
    fn page(&self, paint: Paint, _columns: Option<usize>) -> Page {
        let user = shorten(&self.user, USER_NAME_COLUMNS);
        // There are 12 short words. Whatever else a reply has here does not fill the screen.
        let words: Vec<String> = self.words.iter().take(24).map(|word| shorten(word, 24)).collect();
        let mut out = format!("safety words of you and {user}:\n");
        for line in words.chunks(WORDS_PER_LINE) {
            out.push_str(&format!("  {}\n", paint.bold(&line.join(" "))));
        }
        if self.changed.is_some() {
            return format!("{out}They are those of the key that {user} had before.\n").into();
        }
        if self.verified {
            return page_with_next(format!("{out}You compared them: this is {user}."), "\0/members");
        }
        let name = terminal::quote_if_needed(&self.user);
        Page {
            notes: format!(
                "{user} sees the same words after {ELSEWHERE}\0/verifyUser with your name; compare them on the phone or in person\n"
            ),
            next: Some(format!("\0/verifyUser {name} --yes if they are the same")),
            out,
        }
    }
}
