//! Sends one notice about a background job that has failed for a day or found a loss. `node::health::jobs` decides when one is due, and
//! remembers which were delivered. One that was not delivered stays due. The `alarms` are sent in the same way.

use node::health::jobs::Channel;
use node::keep::aside;
use platform::desktop;
use remote::ntfy::Topic;

use super::alarms::{self, LossSchedule};
use crate::health::jobs;
use commands_core::prelude::*;
use commands_core::settings::Settings;

/// Sends the notices about the jobs of one node.
pub struct JobNotices {
    node: Handle,
    topic: Option<Topic>,
    /// Whose home it is, if it is that of a person in a household.
    person: Option<String>,
}

impl JobNotices {
    pub fn new(node: &Handle, settings: &Settings) -> Self {
        let person = node::household::Household::person_of(&settings.home.value);
        JobNotices { node: node.clone(), topic: settings.notify_url.value.clone(), person }
    }

    /// Asks all jobs, and sends what is due. Fails when the node has ended.
    pub async fn look(&self) -> Result<()> {
        jobs::refresh(&self.node).await?;

        // At the same time, so that a server that hangs does not keep the desktop waiting.
        let (desktop, ntfy) = tokio::join!(self.send_due(Channel::Desktop), self.send_due(Channel::Ntfy));
        desktop.and(ntfy)
    }

    /// For a node that ends with its command. It costs nothing unless the jobs' last reports say that a notice is due.
    pub async fn look_if_due(&self) -> Result<()> {
        self.send_about_aside(Channel::Desktop).await?;
        self.send_about_aside(Channel::Ntfy).await?;

        let is_due = |channel| self.is_open(channel) && !self.node.jobs().untold(channel).is_empty();
        if is_due(Channel::Desktop) || is_due(Channel::Ntfy) {
            self.look().await?;
        }
        self.send_alarms().await
    }

    /// Looks for lost photos if the schedule says so, and sends the alarms that are due.
    pub(super) async fn look_for_alarms(&self, schedule: &mut LossSchedule) -> Result<()> {
        if schedule.is_due(&self.node).await? {
            alarms::look_for_losses(&self.node).await?;
        }
        self.send_alarms().await
    }

    async fn send_alarms(&self) -> Result<()> {
        let (desktop, ntfy) =
            tokio::join!(self.send_alarms_on(Channel::Desktop), self.send_alarms_on(Channel::Ntfy));
        desktop.and(ntfy)
    }

    async fn send_alarms_on(&self, channel: Channel) -> Result<()> {
        if !self.is_open(channel) {
            return Ok(());
        }

        for line in alarms::untold(&self.node, channel).await? {
            let home =
                self.person.as_ref().map(|name| format!("In the home of {name}, ")).unwrap_or_default();
            let text = format!("{home}{line}. `calotype status` says what to do.");
            if let Err(why) = self.deliver(channel, &text).await {
                tracing::info!("an alarm was not delivered: {why}");
                break;
            }
            alarms::note_told(&self.node, channel, line).await?;
        }
        Ok(())
    }

    fn is_open(&self, channel: Channel) -> bool {
        match channel {
            Channel::Desktop => !desktop::is_off(),
            Channel::Ntfy => self.topic.is_some(),
        }
    }

    async fn send_due(&self, channel: Channel) -> Result<()> {
        if !self.is_open(channel) {
            return Ok(());
        }

        self.send_about_aside(channel).await?;

        let due = self.node.jobs().untold(channel);
        let statuses = jobs::describe(&self.node, due.clone()).await?;
        for group in jobs::group(&statuses) {
            let text = match &self.person {
                Some(name) => {
                    format!("In the home of {name}, {}. `calotype household` shows more.", group.line())
                }
                None => format!("{}. `calotype status` says what to do.", group.line()),
            };
            if let Err(why) = self.deliver(channel, &text).await {
                tracing::info!("a notice about a job was not delivered: {why}");
                break;
            }

            for position in group.positions {
                let (job, health) = &due[position];
                self.node.jobs().note_told(channel, job, health);
            }
        }
        Ok(())
    }

    /// Sends the notices about files that were set aside while no command waited.
    async fn send_about_aside(&self, channel: Channel) -> Result<()> {
        if !self.is_open(channel) {
            return Ok(());
        }

        for untold in self.node.with(move |node| aside::untold(node, channel)).await? {
            let text = match &self.person {
                Some(name) => format!("For {name}: {}.", clean(&untold)),
                None => format!("{}. `calotype storage` shows what is set aside.", clean(&untold)),
            };
            if let Err(why) = self.deliver(channel, &text).await {
                tracing::info!("a notice about files that are set aside was not delivered: {why}");
                break;
            }
            self.node.with(move |node| aside::note_told(node, channel, &untold)).await?;
        }
        Ok(())
    }

    async fn deliver(&self, channel: Channel, text: &str) -> Result<(), String> {
        // The text may quote a failure that offers a command.
        let text = &messages::marks::without_marks(text);

        match (channel, &self.topic) {
            (Channel::Desktop, _) => desktop::show_notice(text).await.map_err(|error| error.to_string()),
            (Channel::Ntfy, Some(topic)) => topic.post(text).await.map_err(|why| why.to_string()),
            (Channel::Ntfy, None) => Err("notify_url is not set".to_owned()),
        }
    }
}
