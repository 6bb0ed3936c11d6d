//! What a node has for private files: their pieces, and the places for downloads.

use std::collections::{BTreeMap, BTreeSet};
use std::io::{self, Read};
use std::net::IpAddr;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError, Weak};

use shop::Code;
use shopnode_base::config::{Config, Storage};
use shopnode_cluster::services::Images;
use storage::BlobHash;

use crate::handler::problem::Problem;

/// Each download has an open file, which counts against the descriptors that connections leave.
const MAX_DOWNLOADS: usize = 256;
const MAX_DOWNLOADS_PER_ADDRESS: usize = 16;
const RETRY_AFTER_S: u64 = 10;

/// What the shop needs, and no reachable node had when this node last asked.
#[derive(Debug, Clone, Default)]
pub struct Missing {
    pub pieces: BTreeSet<BlobHash>,
    /// By the product or page that shows them.
    pub images: BTreeMap<String, BTreeSet<BlobHash>>,
}

pub struct PrivateFileStore {
    /// No public route reads these blobs.
    pub pieces: Arc<dyn Images>,
    pub settings: Storage,
    missing: Mutex<Missing>,
    /// The client of each running download.
    downloads: Mutex<Vec<Weak<IpAddr>>>,
    max_downloads: usize,
}

impl PrivateFileStore {
    pub fn new(pieces: Arc<dyn Images>, config: &Config) -> Self {
        // A download can keep its connection for hours, and orders need the others.
        let max_downloads = (config.http.connections as usize / 4).clamp(1, MAX_DOWNLOADS);
        let settings = config.storage.clone();
        Self { pieces, settings, missing: Mutex::default(), downloads: Mutex::default(), max_downloads }
    }

    pub fn missing(&self) -> MutexGuard<'_, Missing> {
        self.missing.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns a function for blocking threads that reads a piece from any node. `NotFound` means that none has it.
    pub fn reader(&self) -> impl Fn(BlobHash) -> io::Result<Vec<u8>> + Send + Sync + use<> {
        let pieces = Arc::clone(&self.pieces);
        move |hash| {
            let runtime = tokio::runtime::Handle::try_current().map_err(io::Error::other)?;
            let found = runtime.block_on(pieces.find(hash)).map_err(io::Error::other)?;
            let mut bytes = Vec::new();
            found.ok_or(io::ErrorKind::NotFound)?.file.read_to_end(&mut bytes)?;
            Ok(bytes)
        }
    }

    /// Takes a place for a download, until the result is dropped.
    pub(crate) fn admit(&self, address: IpAddr) -> Result<Arc<IpAddr>, Problem> {
        // One customer of an IPv6 provider has a whole /64.
        let client = Arc::new(match address.to_canonical() {
            IpAddr::V6(address) => IpAddr::V6((address.to_bits() >> 64 << 64).into()),
            address => address,
        });
        let mut downloads = self.downloads.lock().unwrap_or_else(PoisonError::into_inner);
        downloads.retain(|download| download.strong_count() > 0);
        let own = downloads.iter().filter_map(Weak::upgrade).filter(|other| *other == client);
        let problem = if own.count() >= MAX_DOWNLOADS_PER_ADDRESS {
            Problem::new(Code::RateLimited, "too many downloads from this address are running")
        } else if downloads.len() >= self.max_downloads {
            Problem::new(Code::Overloaded, "too many downloads are running on this node")
        } else {
            downloads.push(Arc::downgrade(&client));
            return Ok(client);
        };
        Err(problem.retry_after(RETRY_AFTER_S))
    }
}
