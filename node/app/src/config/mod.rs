//! Shows and changes the configuration that the cluster stores for its nodes.

mod servers;
pub(crate) mod survey;

use std::collections::BTreeMap;

use shop::cluster::{ChangeSharedConfig, ConfigChanges, SharedConfig, shared_config};
use shop::{Code, Private};
use shopnode_api_types::cluster::{ConfigChangeInput, ConfigView};
use shopnode_api_types::providers::StripeInput;
use shopnode_backup::PASSPHRASE_SETTING;
use shopnode_base::config::ConfigFile;
use shopnode_base::config::shared::{self, Edit};
use shopnode_cluster::peers::{ConfigRequest, ConfigResponse};
use shopnode_gateway::{Call, CommandResult, Problem, ReadResult};

use self::survey::survey;
use crate::providers::{keyed, require_every_scope, stripe};

const STRIPE_KEY: &str = "payments.stripe.key_file";

pub struct ConfigChanged {
    /// `None` in a dry run.
    pub done: Option<CommandResult>,
    pub view: ConfigView,
}

/// # Errors
/// As [`Call::read`].
pub async fn show(call: &Call) -> Result<ReadResult<ConfigView>, Problem> {
    let stored = call.read_records(|view| Ok(shared_config(view)?)).await?;
    Ok(ReadResult {
        value: survey(&call.app, &stored.value, ConfigRequest::Check).await?,
        index: stored.index,
    })
}

/// # Errors
/// `forbidden`, `invalid_value`, `conflict`, and as [`Call::execute`].
pub async fn change(
    call: &Call,
    input: &ConfigChangeInput,
    fingerprint: [u8; 32],
) -> Result<ConfigChanged, Problem> {
    let stored = stored(call).await?;
    let mut edits = BTreeMap::new();
    for (key, value) in &input.values {
        let text = value.as_deref().map(str::trim).filter(|text| !text.is_empty());
        edits.insert(key.as_str(), text.map_or(Edit::Remove, Edit::Text));
    }
    for (key, secret) in &input.secrets {
        check_stripe_form(key, secret).map_err(|cause| at_key(input, key, format!("`{key}`: {cause}")))?;
        if edits.insert(key.as_str(), Edit::Secret(secret.reveal().as_bytes())).is_some() {
            return Err(at_key(input, key, format!("`{key}` is both in `values` and in `secrets`")));
        }
    }
    if let Some(new) = input.secrets.get(PASSPHRASE_SETTING)
        && call.app.backups.has_other_own_passphrase(new.reveal())
    {
        let detail = format!(
            "`{PASSPHRASE_SETTING}`: this node's own passphrase wins, and would open the new one in the backups: put \
             the new one into the file of every node first"
        );
        return Err(at_key(input, PASSPHRASE_SETTING, detail));
    }
    let changes = shared::changes(&stored, &edits, &call.app.keys.seal);
    let changes = changes.map_err(|error| at_key(input, &error.key, error.to_string()))?;
    for (key, value) in &changes {
        let checked = servers::check(&call.app, key, value.as_ref()).await;
        checked.map_err(|cause| at_key(input, key, format!("`{key}`: {cause}")))?;
    }
    store(call, &stored, changes, input.dry_run, keyed(call, fingerprint)).await
}

/// # Errors
/// As [`change`], and `not_found`.
pub async fn adopt(
    call: &Call,
    node: u64,
    dry_run: bool,
    fingerprint: [u8; 32],
) -> Result<ConfigChanged, Problem> {
    let stored = stored(call).await?;
    if !survey::members(&call.app)?.contains(&node) {
        return Err(Problem::new(Code::NotFound, format!("node {node} is not a member of the cluster")));
    }
    let changes = match call.app.cluster.config(node, &ConfigRequest::Export(stored.clone())).await {
        Ok(ConfigResponse::Export(changes)) => changes,
        Ok(ConfigResponse::Report(_)) => Err("it sent a report instead".to_owned()),
        Err(cause) => Err(cause),
    };
    let changes = changes.map_err(|cause| {
        Problem::new(Code::Conflict, format!("node {node} did not send its configuration: {cause}"))
    })?;
    store(call, &stored, changes, dry_run, fingerprint).await
}

/// Returns the configuration to a caller who may change it.
async fn stored(call: &Call) -> Result<SharedConfig, Problem> {
    require_every_scope(call)?;
    if call.app.connections.config.backup.is_rehearsal {
        return Err(Problem::new(Code::Conflict, "a rehearsal uses only its configuration file"));
    }
    Ok(call.linearizable().read_records(|view| Ok(shared_config(view)?)).await?.value)
}

async fn store(
    call: &Call,
    stored: &SharedConfig,
    changes: ConfigChanges,
    dry_run: bool,
    fingerprint: [u8; 32],
) -> Result<ConfigChanged, Problem> {
    let invalid = |detail: String| Problem::new(Code::InvalidValue, detail);
    let command = ChangeSharedConfig { if_revision: Some(stored.revision), changes };
    let changed = command.result(stored)?;
    // A node that joins later has no values of its own, so these must be complete by themselves.
    let alone = ConfigFile::default().over(&changed, Some(&call.app.keys.seal));
    let alone = alone.map_err(|error| invalid(error.problems()))?;
    let view = survey(&call.app, &changed, ConfigRequest::Check).await?;
    if let Some((id, problem)) = view.nodes.iter().find_map(|node| Some((node.id, node.problem.as_ref()?))) {
        return Err(invalid(format!("node {id} could not start with this change: {problem}")));
    }
    if let Some(key) = alone.payments.stripe.key_file.filter(|_| command.changes.contains_key(STRIPE_KEY)) {
        stripe::require_same_account(call, &key.read_line().map_err(|error| invalid(error.to_string()))?)
            .await?;
    }
    let done = if dry_run { None } else { Some(call.execute(command, fingerprint).await?) };
    Ok(ConfigChanged { done, view })
}

/// Stripe's three keys are easily confused.
fn check_stripe_form(key: &str, secret: &Private<String>) -> Result<(), String> {
    let given = |name| (key == name).then(|| secret.clone());
    let keys = StripeInput {
        secret_key: given(STRIPE_KEY),
        webhook_secret: given("payments.stripe.webhook_secret_file"),
        publishable_key: None,
    };
    if keys != StripeInput::default() && secret.reveal().starts_with(char::is_whitespace) {
        return Err("remove the space before the key".to_owned());
    }
    keys.read()
        .map(drop)
        .map_err(|rejection| rejection.errors.iter().map(|error| error.detail.to_string()).collect())
}

fn at_key(input: &ConfigChangeInput, key: &str, detail: String) -> Problem {
    let field = if input.secrets.contains_key(key) { "secrets" } else { "values" };
    // RFC 6901, section 3.
    let pointer = format!("/{field}/{}", key.replace('~', "~0").replace('/', "~1"));
    Problem::at(Code::InvalidValue, pointer, detail)
}
