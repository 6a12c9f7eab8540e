// Builds the netlink message that connects a DRBD replica to the other replica. The message contains the shared secret,
// which command-line arguments would expose to every user of the machine. Pure.
//
// DRBD is configured by netlink messages, and drbdsetup takes the secret only as an argument. So the message is built
// here, and a few lines of Perl send it.

import { parseAddress } from '../../../values/cidr.ts';
import type { LocalReplica } from './replica-devices.ts';
import type { ReplicaStep } from './replica-steps.ts';
import { portOf, resourceOf } from './drbd-commands.ts';

/** The kernel's numbers for the command and for the attribute groups. */
const CONNECT = 10;
const GROUP = 1 << 15;
const CONTEXT = 2 | GROUP;
const SETTINGS = 5 | GROUP;
/** Fields with this bit must not be ignored by a kernel that does not know them. */
const MANDATORY = 1 << 14;

/** Netlink uses host byte order, and all machines that can hold replicas are little-endian. */
const number32 = (value: number): Buffer => {
  const bytes = Buffer.alloc(4);
  bytes.writeUInt32LE(value);
  return bytes;
};

function field(type: number, content: Buffer): Buffer {
  const bytes = Buffer.alloc(4 + Math.ceil(content.length / 4) * 4);
  bytes.writeUInt16LE(4 + content.length, 0);
  bytes.writeUInt16LE(type, 2);
  content.copy(bytes, 4);
  return bytes;
}

const setting = (type: number, value: number | string): Buffer =>
  field(
    type | MANDATORY,
    typeof value === 'number' ? number32(value) : Buffer.from(`${value}\0`, 'latin1'),
  );

/** A `sockaddr`: IPv4 is family 2, and IPv6 is 10. */
function socketAddress(text: string, port: number): Buffer {
  const bytes = parseAddress(text)?.toByteArray() ?? [];
  const isShort = bytes.length === 4;
  const address = Buffer.alloc(isShort ? 16 : 28);
  address.writeUInt16LE(isShort ? 2 : 10, 0);
  address.writeUInt16BE(port, 2);
  Buffer.from(bytes).copy(address, isShort ? 4 : 8);
  return address;
}

/** The payload of the message, after the netlink header that names the family. */
export function connectMessage(
  replica: LocalReplica,
  address: string,
  { to, isBehind }: Pick<Extract<ReplicaStep, { type: 'connect' }>, 'to' | 'isBehind'>,
): Buffer {
  const port = portOf(replica);
  return Buffer.concat([
    // Command and version, then the minor number, which a connection does not have.
    Buffer.from([CONNECT, 1, 0, 0]),
    number32(0xffff_ffff),
    number32(0),
    field(
      CONTEXT,
      Buffer.concat([
        setting(2, resourceOf(replica)),
        field(3 | MANDATORY, socketAddress(address, port)),
        field(4 | MANDATORY, socketAddress(to, port)),
      ]),
    ),
    field(
      SETTINGS,
      Buffer.concat([
        setting(1, replica.secret),
        setting(2, 'sha256'),
        // Protocol C: a write completes when both replicas have it.
        setting(6, 3),
        // An unresponsive machine is detected after two seconds.
        setting(8, 20),
        setting(9, 1),
        setting(10, 5),
        // `discard-my-data`: local changes are discarded.
        ...(isBehind ? [field(25 | MANDATORY, Buffer.of(1))] : []),
      ]),
    ),
  ]);
}

/**
 * For `perl -e`: sends its input to the netlink family `drbd`, and fails with the kernel's code unless that is one of
 * the success codes.
 */
export const SEND_PROGRAM = `
use strict;
binmode STDIN;
my $message = do { local $/; <STDIN> };
my $kernel = pack('SSLL', 16, 0, 0, 0);
socket(my $door, 16, 3, 16) or die "no netlink: $!\\n";
sub ask {
  my ($family, $words) = @_;
  defined send($door, pack('LSSLL', 16 + length $words, $family, 1, 1, 0) . $words, 0, $kernel)
    or die "not sent: $!\\n";
  defined recv($door, my $said, 65536, 0) or die "no answer: $!\\n";
  my ($type, $error) = unpack('x4 S x10 l', $said);
  if ($type == 2) { $! = -$error; die "refused: $!\\n" }
  return substr $said, 20;
}
my $found = ask(16, pack('CCS SSZ8', 3, 1, 0, 9, 2, 'drbd'));
my $family;
while (length $found >= 4) {
  my ($length, $type) = unpack('SS', $found);
  $family = unpack('x4 S', $found) if $type == 1;
  $found = substr $found, ($length + 3) & ~3;
}
my $said = ask($family, $message);
my $code = unpack('x4 l', $said);
exit 0 if $code == 101 || $code >= 1 && $code <= 4;
$said =~ s/[^ -~]+/ /g;
die "($code) $said\\n";
`;
