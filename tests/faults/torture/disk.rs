//! Gives each server a small file system that can be filled up, or frozen to simulate a hung disk.

use std::fs::{self, File};
use std::io::Write;
use std::path::{Path, PathBuf};

use super::rig::{must_run, try_run};

/// Disk size: enough for a trial's data, but quick to fill.
const DISK_BYTES: u64 = 128 << 20;

/// A cluster's disks. They are mounted in the rig's directory, and the rig removes them.
pub struct Disks {
    dir: PathBuf,
    /// False for tmpfs, which cannot be frozen.
    pub can_freeze: bool,
}

impl Disks {
    /// Mounts a disk for each server: ext4 on a loop device, or tmpfs if that is unavailable.
    pub fn mount(dir: &Path, servers: &[String]) -> Disks {
        fs::create_dir_all(dir).expect("a writable directory");
        let on_loop = |id: &String| -> Result<(), String> {
            let image = dir.join(format!("{id}.img"));
            let mount_point = dir.join(id);
            fs::create_dir_all(&mount_point).map_err(|error| error.to_string())?;
            let created = File::create(&image).and_then(|file| file.set_len(DISK_BYTES));
            created.map_err(|error| error.to_string())?;
            let (image, mount_point) = (image.to_string_lossy(), mount_point.to_string_lossy());
            // Reserve no blocks for root: the servers run as root here and must see a full disk.
            try_run("mkfs.ext4", &["-q", "-m", "0", &image])?;
            try_run("mount", &["-o", "loop", &image, &mount_point])
        };
        let frozen = servers.iter().try_for_each(on_loop).and_then(|()| {
            let mount_point = dir.join(&servers[0]);
            try_run("fsfreeze", &["--freeze", &mount_point.to_string_lossy()])?;
            try_run("fsfreeze", &["--unfreeze", &mount_point.to_string_lossy()])
        });
        let can_freeze = frozen.is_ok();
        if let Err(error) = frozen {
            crate::support::print_uncaptured(&format!("using tmpfs, so slow disks cannot be simulated: {error}"));
            for id in servers {
                let mount_point = dir.join(id);
                let _ = try_run("umount", &["--lazy", &mount_point.to_string_lossy()]);
                fs::create_dir_all(&mount_point).expect("a writable directory");
                let size = format!("size={DISK_BYTES}");
                must_run("mount", &["-t", "tmpfs", "-o", &size, "tmpfs", &mount_point.to_string_lossy()], "");
            }
        }
        let disks = Disks { dir: dir.to_path_buf(), can_freeze };
        for id in servers {
            fs::create_dir(disks.data(id)).expect("a disk that can be written");
        }
        disks
    }

    /// Returns a server's data directory.
    pub fn data(&self, id: &str) -> PathBuf {
        self.dir.join(id).join("data")
    }

    fn ballast(&self, id: &str) -> PathBuf {
        self.dir.join(id).join("ballast")
    }

    /// Fills a disk completely.
    pub fn fill(&self, id: &str) {
        let mut file = File::create(self.ballast(id)).expect("a disk that isn't full");
        for size in [1 << 20, 4096, 1] {
            while file.write(&vec![b'x'; size]).is_ok_and(|n| n > 0) {}
        }
    }

    /// Frees the space taken by `fill`.
    pub fn empty(&self, id: &str) {
        fs::remove_file(self.ballast(id)).expect("a writable file");
    }

    /// Blocks all writes and syncs until `thaw`.
    pub fn freeze(&self, id: &str) {
        must_run("fsfreeze", &["--freeze", &self.dir.join(id).to_string_lossy()], "");
    }

    /// Unfreezes the disk.
    pub fn thaw(&self, id: &str) {
        must_run("fsfreeze", &["--unfreeze", &self.dir.join(id).to_string_lossy()], "");
    }
}
