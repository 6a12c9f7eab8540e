// Plans an update of the running proxy: by runtime API commands where possible, otherwise by a reload. Pure.
//
//   running site + desired site --updateOf--> commands, or none if a reload is needed; and the new running site

import { HASHING } from './proxy-lines.ts';
import { mapFile } from './proxy-text.ts';
import { certificateFile } from './proxy-site.ts';
import type { ProxySection, ProxyServer, ProxySite } from './proxy-site.ts';

/** A section as it was loaded, with spare server slots. */
export interface LoadedSection extends Omit<ProxySection, 'servers'> {
  readonly slots: readonly (ProxyServer | undefined)[];
}

/** The configuration that a proxy is running. */
export interface LoadedSite extends Omit<ProxySite, 'sections' | 'patterns'> {
  /** Absent if release 0.2.0 started the running proxy. */
  readonly patterns?: readonly string[];
  readonly sections: readonly LoadedSection[];
}

/** A command, with what the proxy answers when it worked. */
export interface ProxyCommand {
  readonly text: string;
  readonly answer: RegExp;
}

export interface ProxyUpdate {
  readonly next: LoadedSite;
  /** Undefined if a reload is needed. */
  readonly commands: readonly ProxyCommand[] | undefined;
}

/** The maps, in the order in which they are updated. */
export const MAPS = ['secured', 'exact', 'prefix', 'hosts', 'challenges', 'holds'] as const;

/** With more commands than this, a reload is faster. */
const COMMANDS_LIMIT = 2_000;
/** A command with a payload must fit into one HAProxy buffer. */
const TEXT_LIMIT_BYTES = 15_000;
const MIN_SLOTS = 4;

/** The slots in `busy`, as `SECTION/SLOT`, get no other server. */
export function updateOf(
  running: LoadedSite | undefined,
  site: ProxySite,
  busy: ReadonlySet<string> = new Set(),
): ProxyUpdate {
  const fresh: ProxyUpdate = {
    next: { ...site, sections: site.sections.map(withSpareSlots) },
    commands: undefined,
  };
  if (running === undefined || !isSame(frameOf(running), frameOf(site))) return fresh;
  const wanted = new Map(site.sections.map((section) => [section.name, section]));
  // The sections of a proxy that release 0.2.0 started name no Service, and the proxy lacks the rules for metrics.
  const known = new Set(running.sections.map(({ name, service }) => `${name} ${service}`));
  if (site.sections.some(({ name, service }) => !known.has(`${name} ${service}`))) return fresh;
  const sections: LoadedSection[] = [];
  const commands: ProxyCommand[] = [];
  const ends: ProxyCommand[] = [];
  for (const section of running.sections) {
    // An unused section stays, without servers, until the next reload.
    const slots = assignSlots(section, wanted.get(section.name)?.servers ?? [], busy);
    if (slots === undefined) return fresh;
    // Commands cannot change the ids of servers.
    const isHashed = wanted.has(section.name) && section.lines.includes(HASHING);
    if (isHashed && !isSame(slots, section.slots)) return fresh;
    sections.push({ ...section, slots });
    for (const one of slotCommands(section, slots)) (isEnd(one) ? ends : commands).push(one);
  }
  for (const name of MAPS) {
    for (const one of mapCommands(name, running.maps[name], site.maps[name]))
      (isRelease(one) ? ends : commands).push(one);
  }
  // These servers are removed only after the maps have changed, since paths were routed to them until now. Held
  // requests are released last.
  for (const one of ends) commands.push(one);
  for (const [i, { secret, pem }] of site.certificates.entries()) {
    if (pem === running.certificates[i]!.pem) continue;
    if (pem.length > TEXT_LIMIT_BYTES) return fresh;
    commands.push(...certificateCommands(secret, pem));
  }
  return commands.length > COMMANDS_LIMIT ? fresh : { next: { ...site, sections }, commands };
}

/** The parts that only a reload can change. A section's name already reflects its lines. */
const frameOf = ({
  options,
  clientAuthorities,
  choices,
  fallback,
  streams,
  doors,
  certificates,
  maps,
}: ProxySite | LoadedSite): unknown => [
  options,
  clientAuthorities,
  choices,
  fallback,
  streams,
  doors,
  Object.keys(maps.hosts).some((host) => host.includes(':**.')),
  hasExact(maps),
  maps.secured === undefined,
  maps.holds === undefined,
  // The rules for wildcard streams list the HTTP hosts that they must not match.
  streams.some(({ host }) => host === '' || host.startsWith('*')) && Object.keys(maps.hosts),
  certificates.map(({ secret, port, hosts }) => [secret, port, hosts]),
];

/** Few sites have exact paths, so sites without any skip the lookup in the map of exact paths. */
export const hasExact = ({ exact }: Pick<ProxySite['maps'], 'exact'>): boolean =>
  Object.keys(exact).length > 0;

const isSame = (a: unknown, b: unknown): boolean => JSON.stringify(a) === JSON.stringify(b);

/** Twice as many slots as servers, so that few changes need more. */
function withSpareSlots({ servers, ...section }: ProxySection): LoadedSection {
  const capacity = Math.max(MIN_SLOTS, 2 ** Math.ceil(Math.log2(servers.length + 1)));
  return { ...section, slots: Array.from({ length: capacity }, (_, i) => servers[i]) };
}

/** Existing servers stay in their slots, and new servers take free slots. Undefined when there are too few slots. */
function assignSlots(
  { name, slots }: LoadedSection,
  servers: readonly ProxyServer[],
  busy: ReadonlySet<string>,
): LoadedSection['slots'] | undefined {
  const left = new Map(servers.map((server) => [`${server.address} ${server.port}`, server]));
  const retained = slots.map((slot) => {
    const key = `${slot?.address} ${slot?.port}`;
    const server = left.get(key);
    left.delete(key);
    return server;
  });
  const added = [...left.values()];
  const next = retained.map(
    (server, i) => server ?? (busy.has(`${name}/${slotName(i)}`) ? undefined : added.shift()),
  );
  return added.length === 0 ? next : undefined;
}

const ANY = /^/;
const END = 'state maint';
const isEnd = ({ text }: ProxyCommand): boolean => text.endsWith(END);
const isRelease = ({ text }: ProxyCommand): boolean =>
  text.startsWith(`del map ${mapFile('holds')} `);

/** The slots, as `SECTION/SLOT`, that get another server. */
export const assignedSlots = ({ commands = [] }: ProxyUpdate): readonly string[] =>
  commands.flatMap(({ text }) => /^set server (\S+) addr /.exec(text)?.[1] ?? []);

function slotCommands(
  { name, slots: old }: LoadedSection,
  slots: LoadedSection['slots'],
): readonly ProxyCommand[] {
  return slots.flatMap((server, i) => {
    const before = old[i];
    if (isSame(before, server)) return [];
    const set = (what: string, expected = ANY): ProxyCommand => ({
      text: `set server ${name}/${slotName(i)} ${what}`,
      answer: expected,
    });
    if (server === undefined) return [set(END, /^\s*$/)];
    const { address, port, weight } = server;
    const isMoved = before?.address !== address || before.port !== port;
    return [
      ...(isMoved ? [set(`addr ${address} port ${port}`, /changed|no need/i)] : []),
      set(`weight ${weight}`, /^\s*$/),
      set('state ready', /^\s*$/),
    ];
  });
}

export const slotName = (index: number): string => `s${index + 1}`;

/** A semicolon would begin another command. */
const escaped = (key: string): string => key.replace(/[\\;]/g, String.raw`\$&`);

/** New map entries are added before old entries are removed, so that every request finds an entry. */
function mapCommands(
  name: keyof ProxySite['maps'],
  old: Readonly<Record<string, string>> = {},
  next: Readonly<Record<string, string>> = {},
): readonly ProxyCommand[] {
  const command = (text: string): ProxyCommand => ({ text, answer: /^\s*$/ });
  const put = Object.entries(next).flatMap(([key, value]) => {
    if (old[key] === value) return [];
    const verb = Object.hasOwn(old, key) ? 'set' : 'add';
    return [command(`${verb} map ${mapFile(name)} ${escaped(key)} ${value}`)];
  });
  const gone = Object.keys(old).filter((key) => !Object.hasOwn(next, key));
  return [...put, ...gone.map((key) => command(`del map ${mapFile(name)} ${escaped(key)}`))];
}

const certificateCommands = (secret: string, pem: string): readonly ProxyCommand[] => [
  {
    text: `set ssl cert ${certificateFile(secret)} <<\n${pem.replace(/\n+/g, '\n').trim()}\n`,
    answer: /Transaction (created|updated)/i,
  },
  { text: `commit ssl cert ${certificateFile(secret)}`, answer: /Success/i },
];
