//! Tests that an import's memory does not grow with its file. The test is alone in its program, because it
//! measures the peak of the whole process. `cargo test -p shopnode-files --test import_memory -- --nocapture` prints
//! the figures.

#![cfg(target_os = "linux")]
#![allow(clippy::expect_used, reason = "all of this is a test: that is how it fails")]

use std::fs::File;
use std::io::{BufWriter, Seek, Write};
use std::sync::Arc;

use shop::Currency;
use shopnode_files::import::{FieldSupport, Hints, Products, Survey};

/// The memory that 45,000 more products may take. It is some bytes for each SKU, to recognise duplicates.
/// Their texts are 40 MB.
const MORE_KIB: u64 = 8 * 1024;

#[test]
fn memory_does_not_grow_with_the_file() {
    let peaks = [5_000, 50_000].map(|products| {
        assert_eq!(import(products), products);
        let peak = peak_kib();
        println!("{products} products: at most {peak} KiB");
        peak
    });
    assert!(peaks[1] - peaks[0] < MORE_KIB, "{peaks:?} KiB");
}

/// Imports a file of the given number of products, and returns how many were found.
fn import(products: usize) -> usize {
    let mut file = tempfile::tempfile().expect("a file");
    write(&mut file, products);
    file.rewind().expect("the beginning");
    let survey = Arc::new(
        Survey::of(&mut file, Hints::default(), FieldSupport::Shown).expect("a file that can be read"),
    );
    file.rewind().expect("the beginning");
    let mut parts =
        Products::of(file, survey, Currency::EUR, Default::default()).expect("a file that can be read");
    let mut found = 0;
    while let Some(part) = parts.next_part().expect("a file that can be read") {
        found += usize::from(part.product.is_some_and(|product| product.content.variants.len() == 2));
    }
    found
}

fn write(file: &mut File, products: usize) {
    let mut out = BufWriter::new(file);
    let text = "Fresh, first flush. ".repeat(40);
    writeln!(out, "Title,URL handle,Description,Option1 name,Option1 value,SKU,Price,Inventory quantity")
        .expect("a line");
    for number in 0..products {
        writeln!(out, "Tea {number},tea-{number},\"{text}\",Size,100 g,TEA-{number}-1,9.90,5")
            .expect("a line");
        writeln!(out, ",tea-{number},,,250 g,TEA-{number}-2,19.90,5").expect("a line");
    }
    out.flush().expect("a file");
}

/// Returns the peak memory of this process.
fn peak_kib() -> u64 {
    let status = std::fs::read_to_string("/proc/self/status").expect("the kernel's figures");
    let line = status.lines().find_map(|line| line.strip_prefix("VmHWM:")).expect("the peak");
    line.trim().trim_end_matches(" kB").parse().expect("a number")
}
