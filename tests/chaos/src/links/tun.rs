//! Network namespaces, each with one TUN device that this process reads and writes.

#![allow(unsafe_code, reason = "two calls of the kernel that the standard library does not have")]

use std::{
    ffi::OsString,
    fs::File,
    io::{self, Read, Write},
    net::{Ipv4Addr, UdpSocket},
    os::{
        fd::{AsFd, AsRawFd},
        unix::fs::OpenOptionsExt,
    },
    process::Command,
    thread,
};

use rustix::{
    fs::OFlags,
    ioctl::{self, Setter, opcode},
    thread::{LinkNameSpaceType, UnshareFlags, move_into_link_name_space, unshare_unsafe},
};
use tokio::io::unix::AsyncFd;

/// Name of the TUN device within a namespace.
const DEVICE: &str = "cable";

/// Prefix length of the subnet that all devices share.
const PREFIX: u8 = 24;

/// `TUNSETIFF` of linux/if_tun.h, which attaches an open /dev/net/tun to a named device.
const TUNSETIFF: ioctl::Opcode = opcode::write::<i32>(b'T', 202);

/// IP packets (`IFF_TUN`) without a header before them (`IFF_NO_PI`).
const PACKETS: i16 = 0x0001 | 0x1000;

/// `struct ifreq` of linux/if.h, as `TUNSETIFF` reads it.
#[repr(C)]
struct Request {
    name: [u8; 16],
    flags: i16,
    rest: [u8; 22],
}

/// A network namespace, which exists while this value lives or a process runs in the namespace.
#[derive(Debug)]
pub(super) struct Namespace(File);

impl Namespace {
    /// Creates a namespace with a TUN device at `address`.
    pub(super) fn new(address: Ipv4Addr) -> io::Result<(Namespace, File)> {
        let make = move || {
            // SAFETY: only the network namespace is unshared. The thread still shares the process's
            // file descriptors.
            unsafe { unshare_unsafe(UnshareFlags::NEWNET) }?;
            let tun = create_device(address)?;
            Ok((Namespace(File::open("/proc/thread-self/ns/net")?), tun))
        };
        // A namespace applies to a thread. Use a new thread, so that the caller keeps its
        // namespace.
        thread::spawn(make).join().expect("making a namespace does not panic")
    }

    /// Opens a UDP socket in the namespace.
    pub(super) fn bind(&self, address: Ipv4Addr) -> io::Result<UdpSocket> {
        let bind = || -> io::Result<UdpSocket> {
            move_into_link_name_space(self.0.as_fd(), Some(LinkNameSpaceType::Network))?;
            UdpSocket::bind((address, 0))
        };
        // A socket stays in its namespace after the thread has ended.
        thread::scope(|scope| scope.spawn(bind).join()).expect("binding a socket does not panic")
    }

    /// Returns the command prefix that runs a program in the namespace.
    pub(super) fn command(&self) -> Vec<OsString> {
        let process = std::process::id();
        let file = self.0.as_raw_fd();
        vec!["nsenter".into(), format!("--net=/proc/{process}/fd/{file}").into()]
    }
}

/// Creates the TUN device in the calling thread's namespace.
pub(super) fn create_device(address: Ipv4Addr) -> io::Result<File> {
    let nonblocking = OFlags::NONBLOCK.bits().cast_signed();
    let mut options = File::options();
    let file = options.read(true).write(true).custom_flags(nonblocking).open("/dev/net/tun")?;
    let mut request = Request { name: [0; 16], flags: PACKETS, rest: [0; 22] };
    request.name[..DEVICE.len()].copy_from_slice(DEVICE.as_bytes());
    // SAFETY: `TUNSETIFF` reads one `ifreq`, and `Request` has that layout.
    unsafe { ioctl::ioctl(file.as_fd(), Setter::<TUNSETIFF, Request>::new(request)) }?;
    ip(&["link", "set", "lo", "up"])?;
    ip(&["address", "add", &format!("{address}/{PREFIX}"), "dev", DEVICE])?;
    ip(&["link", "set", DEVICE, "up"])?;
    Ok(file)
}

fn ip(args: &[&str]) -> io::Result<()> {
    let output = Command::new("ip").args(args).output()?;
    let failure = || io::Error::other(String::from_utf8_lossy(&output.stderr).into_owned());
    if output.status.success() { Ok(()) } else { Err(failure()) }
}

/// This process's end of a TUN device.
pub(super) struct TunDevice(AsyncFd<File>);

impl TunDevice {
    pub(super) fn new(file: File) -> io::Result<TunDevice> {
        // SAFETY: a `File` keeps its descriptor open until it is dropped, and the file is never
        // replaced.
        let registered = unsafe { AsyncFd::register(file) };
        Ok(TunDevice(registered?))
    }

    /// Reads the next packet into `buffer`, and returns its length.
    pub(super) async fn receive(&self, buffer: &mut [u8]) -> io::Result<usize> {
        loop {
            let mut ready = self.0.readable().await?;
            if let Ok(read) = ready.try_io(|file| file.get_ref().read(buffer)) {
                return read;
            }
        }
    }

    /// Sends a packet. If the device refuses the packet, it is dropped, as on a real network.
    pub(super) fn send(&self, packet: &[u8]) {
        let _ = self.0.get_ref().write(packet);
    }
}
