// Decides to which addresses the receiver of a namespace may send, so that its editors cannot reach internal ones. Pure.

import ipaddr from 'ipaddr.js';
import { z } from 'zod';
import type { HostPort } from '../../../../mesh/index.ts';
import { defineRecord } from '../../../../consensus/index.ts';
import { isIpAddress } from '../../../values/ip-addresses.ts';

export interface TargetPolicy {
  /** The cluster's own addresses and ranges, which are internal even if they are public. */
  readonly internal: readonly string[];
  /** The internal targets that an administrator allows: HOST, HOST:PORT or a range. */
  readonly allowed: readonly string[];
}

export const allowedTargetsRecord = defineRecord(
  '/skein/alerts/allowed-targets',
  z.object({ targets: z.array(z.string()) }),
);

const USUAL_PORTS: Readonly<Record<string, number>> = {
  'http:': 80,
  'https:': 443,
  'smtp:': 587,
  'smtps:': 465,
};

export const targetOf = ({ hostname, port, protocol }: URL): HostPort => ({
  host: hostname.replaceAll(/^\[|\]$/g, '').toLowerCase(),
  port: port === '' ? USUAL_PORTS[protocol]! : Number(port),
});

type Address = ipaddr.IPv4 | ipaddr.IPv6;

/** Azure's platform services have an address of a public range. */
const PLATFORM_ADDRESSES = ['168.63.129.16'];
const GLOBAL_IPV6 = ipaddr.IPv6.parseCIDR('2000::/3');
const NAT64 = ipaddr.IPv6.parseCIDR('64:ff9b::/96');

/** An IPv4 address that is mapped or translated to IPv6 counts as that IPv4 address. */
function addressOf(text: string): Address {
  const address = ipaddr.process(text);
  const isTranslated = address instanceof ipaddr.IPv6 && address.match(NAT64);
  return isTranslated ? new ipaddr.IPv4(address.toByteArray().slice(12)) : address;
}

/** Whether the entry is this address, or a range that contains it. */
function covers(entry: string, address: Address): boolean {
  if (isIpAddress(entry)) return addressOf(entry).toString() === address.toString();
  if (!ipaddr.isValidCIDR(entry)) return false;
  const range = ipaddr.parseCIDR(entry);
  return range[0].kind() === address.kind() && address.match(range);
}

const isPublic = (address: Address): boolean =>
  address.range() === 'unicast' && (address instanceof ipaddr.IPv4 || address.match(GLOBAL_IPV6));

function splitEntry(entry: string): { readonly host: string; readonly port?: number } {
  const [, host, port] = /^\[(.+)\]:(\d+)$/.exec(entry) ?? /^([^:]+):(\d+)$/.exec(entry) ?? [];
  return host === undefined ? { host: entry } : { host, port: Number(port) };
}

export function isAllowedEntry(entry: string): boolean {
  const { host, port = 1 } = splitEntry(entry);
  const isHost = isIpAddress(host) || /^(?=.*[a-z])[a-z\d-]+(\.[a-z\d-]+)*$/.test(host);
  return ipaddr.isValidCIDR(entry) || (isHost && port >= 1 && port <= 65_535);
}

/** Whether a target may be reached at this address, to which its host has resolved. */
export function mayReach(target: HostPort, resolved: string, policy: TargetPolicy): boolean {
  if (!isIpAddress(resolved)) return false;
  const address = addressOf(resolved);
  const internal = [...PLATFORM_ADDRESSES, ...policy.internal];
  if (isPublic(address) && !internal.some((entry) => covers(entry, address))) return true;
  return policy.allowed
    .map(splitEntry)
    .some(
      ({ host, port = target.port }) =>
        port === target.port && (host === target.host || covers(host, address)),
    );
}

/** The message does not name the address, which would reveal internal DNS records. */
export function refusedTarget({ host, port }: HostPort): string {
  const entry = `${host.includes(':') ? `[${host}]` : host}:${port}`;
  return `${host} is not a public address, and the receivers of a namespace may not send to internal ones: an administrator can allow it with \`skein alerts allow ${entry}\``;
}
