// Parses the short syntax of ports, volumes and devices into the long syntax. Invalid text gives undefined.

import { isIP } from 'node:net';

const PORT_LIMIT = 65_535;

function parseRange(text: string): number[] | undefined {
  const [, first, last = first] = /^(\d+)(?:-(\d+))?$/.exec(text) ?? [];
  const start = Number(first);
  const end = Number(last);
  if (!(start <= end && end <= PORT_LIMIT)) return undefined;
  return Array.from({ length: end - start + 1 }, (_, index) => start + index);
}

/** `[[ADDRESS:]PUBLISHED:]TARGET[/PROTOCOL]`. A range of targets gives one port each. */
export function parsePorts(text: string): object[] | undefined {
  const [, address = '', host = '', container = '', written] =
    /^(?:(?:(.*):)?([^:]*):)?([^:/]+)(?:\/(tcp|udp|sctp)?)?$/i.exec(text) ?? [];
  const hostIp = address.replace(/^\[(.*)\]$/, '$1');
  const targets = parseRange(container);
  const published = host === '' ? [] : parseRange(host);
  if (!targets || !published || (hostIp !== '' && isIP(hostIp) === 0)) return undefined;
  const isPaired = published.length === targets.length;
  if (host !== '' && !isPaired && targets.length > 1) return undefined;
  return targets
    .map((target, index) => ({
      mode: 'ingress',
      host_ip: hostIp || undefined,
      target,
      published: isPaired ? String(published[index]) : host || undefined,
      protocol: written?.toLowerCase() ?? 'tcp',
    }))
    .sort((one, other) => (String(one.target) < String(other.target) ? -1 : 1));
}

/** `[SOURCE:]TARGET[:OPTIONS]`. The colon after a single letter belongs to a Windows drive. */
export function parseMount(text: string, onUnknown: (option: string) => void): object | undefined {
  if (text.length === 1 || text.length === 2) return { type: 'volume', target: text };
  const [, first, second, third] =
    /^(\p{L}:[^:]*|(?!\p{L}:)[^:]+)(?::(\p{L}:[^:]*|[^:]+))?(?::([^:]+))?$/u.exec(text) ?? [];
  if (first === undefined) return undefined;
  const source = second === undefined ? undefined : first;
  const options = third?.split(',') ?? [];
  const option = (pattern: RegExp): string | undefined =>
    options.findLast((one) => pattern.test(one));
  // The last three tune file sharing in Docker Desktop, and have no effect on Linux.
  const known = /^(r[ow]|nocopy|[zZ]|r?(private|shared|slave)|cached|delegated|consistent)$/;
  options.filter((one) => !known.test(one)).forEach(onUnknown);
  const isBind = /^([./~]|\\\\|\p{L}:)/u.test(source ?? '');
  const bind = { selinux: option(/^z$/i), propagation: option(/^r?(private|shared|slave)$/) };
  const volume = { nocopy: options.includes('nocopy') || undefined };
  return {
    type: isBind ? 'bind' : 'volume',
    source,
    target: second ?? first,
    read_only: option(/^r[ow]$/) === 'ro' || undefined,
    bind: isBind || bind.selinux || bind.propagation ? bind : undefined,
    volume: !isBind || volume.nocopy ? volume : undefined,
  };
}

/** `SOURCE[:TARGET[:PERMISSIONS]]` */
export function parseDevice(text: string): object | undefined {
  const [source, target, permissions = 'rwm', ...rest] = text.split(':');
  return rest.length > 0 ? undefined : { source, target: target || source, permissions };
}
