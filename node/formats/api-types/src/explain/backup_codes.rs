//! The codes of errors that stop a backup, its verification or a restore. `shopctl explain` has a page for
//! each.

use super::join_codes::{LocalCode, page};

/// All of these codes, except those that the HTTP API returns. Append only: the codes are a contract.
pub const BACKUP_CODES: &[LocalCode] = &[
    page(
        "backup_not_one",
        "The file is not a shop backup",
        "Specify a file created by `shopctl backup create`. A backup that was transferred in text mode or unpacked is no longer valid.",
    ),
    page(
        "backup_version",
        "The backup was created by a newer version of shopnode",
        "Install that version or a later one.",
    ),
    page(
        "backup_passphrase",
        "The backup was encrypted with a different passphrase",
        "Give `shopnode restore` the newest passphrase and the earlier ones, each with its own --passphrase-file. The newest is enough for what was written from active version 12 on, as long as a backup from after the change lies beside it.",
    ),
    page(
        "backup_damaged",
        "The backup is corrupt",
        "Use another backup. `shopctl backup verify` shows which backups are intact. Check the disk that stores them.",
    ),
    page(
        "backup_truncated",
        "The backup is truncated",
        "If the file is a copy, copy it again. Otherwise the backup never completed: use another backup.",
    ),
    page(
        "backup_passphrase_weak",
        "The passphrase is too short",
        "Choose a longer passphrase. Anyone who obtains a backup can try many passphrases offline.",
    ),
    page(
        "backup_passphrase_unreadable",
        "The passphrase file cannot be used",
        "The message gives the file and the cause. The file must contain one line of text and be accessible only to its owner: `chmod 600`.",
    ),
    page(
        "backup_io",
        "An I/O error occurred while reading or writing a backup",
        "The message gives the file and the cause. The directory must be owned by the user that the node runs as and, under systemd, be listed in ReadWritePaths=.",
    ),
    page(
        "backup_credentials_unreadable",
        "The bucket's credentials file cannot be used",
        "The file must contain aws_access_key_id = … and aws_secret_access_key = …, as written by the AWS tools, and be accessible only to its owner: `chmod 600`.",
    ),
    page("backup_unknown", "Backup not found", "`shopctl backup list` shows the available backups."),
    page(
        "backup_crypto",
        "The backup could not be encrypted or decrypted",
        "Decrypting a backup requires some free memory. Make sure that the machine has enough, then retry.",
    ),
    page("backup_stopped", "The backup was interrupted", "Start the backup again when the node is running."),
    page(
        "backup_bucket_denied",
        "Access to the bucket was denied",
        "Grant the credentials s3:ListBucket, s3:GetObject, s3:PutObject, s3:AbortMultipartUpload and, unless backup.keep is 0, s3:DeleteObject.",
    ),
    page(
        "backup_bucket_credentials",
        "The S3 server does not recognize the credentials",
        "Correct the file specified by backup.s3.credentials_file.",
    ),
    page(
        "backup_bucket_clock",
        "The clock skew between this machine and the S3 server is too large",
        "Synchronize this machine's clock, for example with systemd-timesyncd.",
    ),
    page(
        "backup_bucket_unknown",
        "Bucket not found",
        "Create the bucket, or correct its URL or the endpoint.",
    ),
    page("backup_bucket_region", "The bucket is in a different region", "Set backup.s3.region."),
    page(
        "backup_bucket_tls",
        "The S3 server's certificate is not trusted",
        "Specify the CA certificate in backup.s3.ca_file, or correct the endpoint.",
    ),
    page(
        "backup_bucket_unreachable",
        "The S3 server is unreachable",
        "Check the endpoint, its DNS name and the network.",
    ),
    page("backup_bucket_busy", "The S3 server is busy or failing", "Try again later."),
    page(
        "backup_bucket_changed",
        "The backup was modified while it was being read",
        "Run the command again.",
    ),
    page(
        "backup_bucket_too_large",
        "The backup is too large for one object",
        "Back up to a directory instead: set backup.directory.",
    ),
    page(
        "backup_bucket_failed",
        "The S3 server rejected the request",
        "The message includes the server's response.",
    ),
    page(
        "backup_no_such_point",
        "The destination does not have this point, or has it more than once",
        "The message lists the timelines and their spans. Choose a point in one of them, and name the timeline with --timeline if several have it.",
    ),
    page(
        "backup_archive_incomplete",
        "The archived log does not reach the point",
        "A piece of the log is missing or damaged, or was never archived. Copy it back if another copy has it. Otherwise restore the last point that the message names, or a point after the next backup.",
    ),
];
