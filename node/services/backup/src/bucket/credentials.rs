//! Reads the credentials for a bucket: a key and its secret. Their file is readable by the node only, and has
//! the format of the AWS tools.

use shop::input::saved_text;
use shopnode_base::config::SecretFile;
use zeroize::Zeroizing;

use crate::error::BackupError;

/// The values of `aws_access_key_id`, `aws_secret_access_key`, and for temporary credentials
/// `aws_session_token`.
pub(super) struct Credentials {
    pub key_id: Zeroizing<String>,
    pub secret: Zeroizing<String>,
    pub session_token: Option<Zeroizing<String>>,
}

impl Credentials {
    /// Reads a file with one profile. Comments and the profile's heading are skipped.
    pub(super) fn read(file: &SecretFile) -> Result<Credentials, BackupError> {
        let bytes = file.read().map_err(BackupError::Credentials)?;
        let shape = |detail| BackupError::CredentialsShape { file: file.to_string(), detail };
        let text =
            Zeroizing::new(saved_text(&bytes).map_err(|_| shape("the file is not text"))?.into_owned());
        Credentials::parse(&text).map_err(shape)
    }

    fn parse(text: &str) -> Result<Credentials, &'static str> {
        let mut key_id = None;
        let mut secret = None;
        let mut session_token = None;
        let mut profiles = 0;
        for line in text.lines().map(str::trim) {
            if line.is_empty() || line.starts_with(['#', ';']) {
                continue;
            }
            if line.starts_with('[') {
                profiles += 1;
                continue;
            }
            // The error does not show the line, which may be the secret.
            let (name, value) = line.split_once('=').ok_or("a line is not `name = value`")?;
            let value = value.trim();
            let slot = match name.trim() {
                "aws_access_key_id" => &mut key_id,
                "aws_secret_access_key" => &mut secret,
                "aws_session_token" => &mut session_token,
                _ => return Err("the file contains settings other than credentials"),
            };
            let sendable = !value.is_empty() && value.bytes().all(|byte| byte.is_ascii_graphic());
            if !sendable || slot.replace(Zeroizing::new(value.to_owned())).is_some() {
                return Err("a value is empty, is set twice or contains invalid characters");
            }
        }
        if profiles > 1 {
            return Err("the file has several profiles: keep only one");
        }
        let key_id = key_id.ok_or("aws_access_key_id is missing")?;
        let secret = secret.ok_or("aws_secret_access_key is missing")?;
        Ok(Credentials { key_id, secret, session_token })
    }
}

#[cfg(test)]
mod tests {
    use super::Credentials;

    #[test]
    fn a_file_of_one_profile() {
        let text = "# mine\n[default]\naws_access_key_id = AKIA1\naws_secret_access_key=s/e+c==\n";
        let read = Credentials::parse(text).unwrap();
        assert_eq!((read.key_id.as_str(), read.secret.as_str()), ("AKIA1", "s/e+c=="));
        assert!(read.session_token.is_none());
        let read = Credentials::parse(&format!("{text}aws_session_token = t\n")).unwrap();
        assert_eq!(read.session_token.unwrap().as_str(), "t");
    }

    #[test]
    fn anything_else_is_refused_without_showing_it() {
        let good = "aws_access_key_id = AKIA1\naws_secret_access_key = canary\n";
        for bad in [
            "",
            "canary\n",
            "aws_access_key_id = AKIA1\n",
            "aws_secret_access_key = canary\n",
            &format!("{good}region = x\n"),
            &format!("{good}{good}"),
            &format!("[a]\n{good}[b]\n"),
            "aws_access_key_id = AKIA1\naws_secret_access_key =\n",
            "aws_access_key_id = AKIA1\naws_secret_access_key = can ary\n",
        ] {
            let refused = Credentials::parse(bad).err().unwrap_or_else(|| panic!("{bad:?}"));
            assert!(!refused.contains("canary"), "{refused}");
        }
    }
}
