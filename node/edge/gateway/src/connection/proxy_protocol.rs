//! The PROXY protocol, version 2: a TCP proxy first sends the client's address
//! (<https://www.haproxy.org/download/1.8/doc/proxy-protocol.txt>, section 2.2). Only proxies in `http.trusted_proxies`
//! are asked for it. They must send it, because a receiver must not guess whether it is there.

use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

use tokio::io::{AsyncRead, AsyncReadExt};

const SIGNATURE: [u8; 12] = *b"\r\n\r\n\0\r\nQUIT\n";
/// The longest rest of a header. The addresses take 36 bytes; further fields are skipped.
const MAX_BYTES: u16 = 4_096;
/// Version 2, for a connection of the proxy itself, such as a health check.
const LOCAL: u8 = 0x20;
/// Version 2, for the connection of a client.
const PROXY: u8 = 0x21;
const TCP_OVER_IPV4: u8 = 0x11;
const TCP_OVER_IPV6: u8 = 0x21;

/// Reads the header, and nothing after it. Returns the client's address, or `None` if the proxy speaks for itself.
/// The caller sets the deadline.
///
/// # Errors
/// When the connection ends, or begins with anything else.
pub async fn client(stream: &mut (impl AsyncRead + Unpin)) -> io::Result<Option<SocketAddr>> {
    let mut head = [0; 16];
    stream.read_exact(&mut head).await?;
    let [command, family, high, low] = [head[12], head[13], head[14], head[15]];
    let length = u16::from_be_bytes([high, low]);
    if head[..12] != SIGNATURE || !matches!(command, LOCAL | PROXY) || length > MAX_BYTES {
        return Err(invalid("a trusted proxy did not send a PROXY protocol version 2 header"));
    }
    let mut rest = vec![0; usize::from(length)];
    stream.read_exact(&mut rest).await?;
    if command == LOCAL {
        return Ok(None);
    }
    let client = match family {
        TCP_OVER_IPV4 => address::<4, 8>(&rest).map(|(ip, port)| (IpAddr::from(Ipv4Addr::from(ip)), port)),
        TCP_OVER_IPV6 => address::<16, 32>(&rest).map(|(ip, port)| (IpAddr::from(Ipv6Addr::from(ip)), port)),
        // Under the proxy's own address, the client could claim any other one in `X-Forwarded-For`.
        _ => Some((Ipv4Addr::UNSPECIFIED.into(), 0)),
    };
    let (ip, port) = client.ok_or_else(|| invalid("the PROXY protocol header is too short"))?;
    Ok(Some(SocketAddr::new(ip.to_canonical(), port)))
}

/// Returns the source address and its port, which stands behind both addresses.
fn address<const BYTES: usize, const PORT: usize>(rest: &[u8]) -> Option<([u8; BYTES], u16)> {
    let port = rest.get(PORT..PORT + 4)?;
    Some((rest.get(..BYTES)?.try_into().ok()?, u16::from_be_bytes([port[0], port[1]])))
}

fn invalid(text: &str) -> io::Error {
    io::Error::new(io::ErrorKind::InvalidData, text)
}

#[cfg(test)]
mod tests {
    use super::{SIGNATURE, client};

    fn header(command: u8, family: u8, rest: &[u8]) -> Vec<u8> {
        let length = (rest.len() as u16).to_be_bytes();
        [&SIGNATURE[..], &[command, family], &length, rest].concat()
    }

    async fn read(bytes: &[u8]) -> Result<(Option<String>, usize), std::io::ErrorKind> {
        let mut stream = bytes;
        let client = client(&mut stream).await.map_err(|error| error.kind())?;
        Ok((client.map(|address| address.to_string()), stream.len()))
    }

    #[tokio::test]
    async fn the_client_is_the_source_and_what_follows_is_left() {
        let ipv4 = [203, 0, 113, 9, 10, 0, 0, 1, 0x30, 0x39, 0, 80];
        let mut bytes = header(0x21, 0x11, &[&ipv4[..], &[4, 0, 1, 0]].concat());
        bytes.extend(b"GET");
        assert_eq!(read(&bytes).await, Ok((Some("203.0.113.9:12345".into()), 3)));
        let mut ipv6 = [0; 36];
        ipv6[15] = 1;
        ipv6[33] = 7;
        assert_eq!(read(&header(0x21, 0x21, &ipv6)).await, Ok((Some("[::1]:7".into()), 0)));
        assert_eq!(read(&header(0x20, 0, &[])).await, Ok((None, 0)));
        assert_eq!(read(&header(0x21, 0, &[9; 4])).await, Ok((Some("0.0.0.0:0".into()), 0)));
    }

    #[tokio::test]
    async fn anything_else_ends_the_connection() {
        use std::io::ErrorKind::{InvalidData, UnexpectedEof};
        assert_eq!(read(b"GET / HTTP/1.1\r\nhost: shop\r\n\r\n").await, Err(InvalidData));
        assert_eq!(read(&header(0x11, 0x11, &[0; 12])).await, Err(InvalidData));
        assert_eq!(read(&header(0x21, 0x11, &[0; 8])).await, Err(InvalidData));
        assert_eq!(read(&header(0x21, 0x11, &[0; 5_000])).await, Err(InvalidData));
        assert_eq!(read(&header(0x21, 0x11, &[0; 12])[..20]).await, Err(UnexpectedEof));
    }

    #[test]
    fn fuzz_headers() {
        let samples = [header(0x21, 0x11, &[7; 12]), header(0x21, 0x21, &[7; 40]), header(0x20, 0, &[])];
        shopnode_fuzz::fuzz(&samples, |bytes| {
            let Ok((_, left)) = futures::executor::block_on(read(bytes)) else { return false };
            let length = usize::from(u16::from_be_bytes([bytes[14], bytes[15]]));
            assert_eq!(left, bytes.len() - 16 - length, "it must read exactly the header");
            true
        });
    }
}
