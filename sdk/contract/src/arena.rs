//! The module's allocator: a bump arena that is never emptied.
//!
//! An instance serves one call and is then dropped, so freeing memory is wasted work. Compared with
//! a general allocator, the arena halves the cost of a call. Only the newest block of memory is
//! resized in place or freed, which covers growing vectors and strings.

use core::{
    alloc::{GlobalAlloc, Layout},
    arch::wasm32,
    cell::UnsafeCell,
    ptr,
};

/// Bytes that a call can allocate before the module's memory must grow (which costs fuel per page).
/// This is enough for an ordinary call. The node clears all of an instance's memory after each
/// call, so a larger arena would slow down every call.
const ARENA_BYTES: usize = 32 * 1024;

/// Size of a WASM page, in bytes.
const PAGE_BYTES: usize = 64 * 1024;

#[repr(C, align(16))]
struct FirstRegion(UnsafeCell<[u8; ARENA_BYTES]>);

// SAFETY: a contract's module has one thread.
unsafe impl Sync for FirstRegion {}

static FIRST_REGION: FirstRegion = FirstRegion(UnsafeCell::new([0; ARENA_BYTES]));

/// Start and end address of the free part of the current region; both 0 before the first
/// allocation.
struct FreeRange(UnsafeCell<(usize, usize)>);

// SAFETY: a contract's module has one thread.
unsafe impl Sync for FreeRange {}

static FREE_RANGE: FreeRange = FreeRange(UnsafeCell::new((0, 0)));

/// The `#[global_allocator]` of a contract's module.
pub struct Arena;

// SAFETY: blocks are disjoint parts of the first region or of grown memory, aligned as asked; a
// block is handed out again only after `dealloc` of the newest one.
unsafe impl GlobalAlloc for Arena {
    unsafe fn alloc(&self, layout: Layout) -> *mut u8 {
        // SAFETY: one thread, and no reference outlives this function.
        let (free, end) = unsafe { &mut *FREE_RANGE.0.get() };
        if *end == 0 {
            *free = FIRST_REGION.0.get() as usize;
            *end = *free + ARENA_BYTES;
        }
        let block_start = fit_block(*free, layout, *end)
            .or_else(|| grow(free, end, layout).then(|| fit_block(*free, layout, *end)).flatten());
        let Some(start) = block_start else {
            return ptr::null_mut();
        };
        *free = start + layout.size();
        start as *mut u8
    }

    unsafe fn dealloc(&self, start: *mut u8, layout: Layout) {
        // SAFETY: one thread, and no reference outlives this function.
        let (free, _) = unsafe { &mut *FREE_RANGE.0.get() };
        if start as usize + layout.size() == *free {
            *free = start as usize;
        }
    }

    unsafe fn realloc(&self, start: *mut u8, layout: Layout, new_size: usize) -> *mut u8 {
        {
            // SAFETY: one thread, and no reference outlives this block.
            let (free, end) = unsafe { &mut *FREE_RANGE.0.get() };
            let is_newest = start as usize + layout.size() == *free;
            if is_newest && new_size <= *end - start as usize {
                *free = start as usize + new_size;
                return start;
            }
        }
        // SAFETY: the caller guarantees that `new_size` is valid for the layout's alignment.
        let new_layout = unsafe { Layout::from_size_align_unchecked(new_size, layout.align()) };
        // SAFETY: the caller guarantees that `new_size` is not zero, as `alloc` requires.
        let new = unsafe { self.alloc(new_layout) };
        if !new.is_null() {
            // SAFETY: both blocks are valid for the smaller size and disjoint.
            unsafe { ptr::copy_nonoverlapping(start, new, layout.size().min(new_size)) };
        }
        new
    }
}

/// Returns the start address of a block with this layout between the addresses `free` and `end`, if
/// it fits.
fn fit_block(free: usize, layout: Layout, end: usize) -> Option<usize> {
    let start = free.checked_next_multiple_of(layout.align())?;
    (layout.size() <= end.checked_sub(start)?).then_some(start)
}

/// Grows memory until a block with this layout fits. The current region is extended if it is at the
/// end of memory. Returns false if the memory limit is reached.
fn grow(free: &mut usize, end: &mut usize, layout: Layout) -> bool {
    let Some(bytes) = layout.size().checked_add(layout.align()) else {
        return false;
    };
    let pages = bytes.div_ceil(PAGE_BYTES);
    let old_pages = wasm32::memory_grow(0, pages);
    // `memory_grow` returns the previous size in pages, or `usize::MAX` on failure.
    if old_pages == usize::MAX {
        return false;
    }
    let start = old_pages * PAGE_BYTES;
    if start != *end {
        *free = start;
    }
    *end = start + pages * PAGE_BYTES;
    true
}
