// Reads the activity of HAProxy's workers through its master, and passes holds on to those that a reload has replaced.

import { HOLDS_MAP, LATE_MAP } from '../holds/hold-lines.ts';
import { activityCommands, parseActivity } from '../proxy-activity.ts';
import type { ServerActivity, WorkerActivity } from '../proxy-activity.ts';
import type { ProxySite } from '../proxy-site.ts';
import { assignedSlots, updateOf, type LoadedSite, type ProxyUpdate } from '../proxy-update.ts';
import { masterAt, sendCommand } from './proxy-console.ts';

/** The commands of one line must fit into one buffer. */
const COMMANDS_PER_LINE = 40;

type Counts = Pick<ServerActivity, 'responses' | 'failures'>;

export interface ProxyWorkers {
  /** The current worker comes first. Undefined while the master does not answer. */
  readonly activity: (
    sections: readonly string[],
  ) => Promise<readonly WorkerActivity[] | undefined>;
  /**
   * Like `updateOf`. A slot gets another server only when its last request has ended, so that the activity of a slot is
   * that of one pod.
   */
  readonly planUpdate: (running: LoadedSite | undefined, site: ProxySite) => Promise<ProxyUpdate>;
  /** Gives old workers the site's holds, and a server for each section that was held `before`. */
  readonly passHolds: (before: readonly string[], site: LoadedSite) => Promise<void>;
}

function holdCommands(section: string, { maps, sections }: LoadedSite): readonly string[] {
  const entry = maps.holds?.[section];
  // Whether the worker has an entry is unknown, and a second one does no harm.
  if (entry !== undefined)
    return ['set', 'add'].map((verb) => `${verb} map ${HOLDS_MAP} ${section} ${entry}`);
  const server = sections.find(({ name }) => name === section)?.slots.find(Boolean);
  return [
    `del map ${LATE_MAP} ${section}`,
    ...(server ? [`add map ${LATE_MAP} ${section} ${server.address}/${server.port}`] : []),
    `del map ${HOLDS_MAP} ${section}`,
  ];
}

const slotOf = ({ section, slot }: ServerActivity): string => `${section}/${slot}`;

export function createProxyWorkers(masterSocket: string): ProxyWorkers {
  /** The counts that the slots of one worker had when they got their present servers. */
  let earlier = { pid: 0, counts: new Map<string, Counts>() };

  const send = async (pid: number, commands: readonly string[]): Promise<string> => {
    let output = '';
    for (let from = 0; from < commands.length; from += COMMANDS_PER_LINE) {
      const line = commands.slice(from, from + COMMANDS_PER_LINE).map((one) => `@!${pid} ${one}`);
      output += (await sendCommand(masterSocket, line.join(';'))) ?? '';
    }
    return output;
  };
  const read = async (pid: number, sections: readonly string[]): Promise<WorkerActivity> =>
    parseActivity(pid, await send(pid, activityCommands(sections)));
  const sinceAssignment = (server: ServerActivity): ServerActivity => {
    const { responses = 0, failures = 0 } = earlier.counts.get(slotOf(server)) ?? {};
    return {
      ...server,
      responses: server.responses - responses,
      failures: server.failures - failures,
    };
  };

  return {
    activity: async (sections) => {
      const master = await masterAt(masterSocket);
      if (master?.worker === undefined) return undefined;
      const all = await Promise.all(
        [master.worker, ...master.oldWorkers].map((pid) => read(pid, sections)),
      );
      return all.map((one) =>
        one.pid === earlier.pid ? { ...one, servers: one.servers.map(sinceAssignment) } : one,
      );
    },
    planUpdate: async (running, site) => {
      const first = updateOf(running, site);
      const sections = new Set(assignedSlots(first).map((slot) => slot.split('/', 1)[0]!));
      const pid = sections.size === 0 ? undefined : (await masterAt(masterSocket))?.worker;
      if (pid === undefined) return first;
      const { servers } = await read(pid, [...sections]);
      const busy = new Set(servers.filter((server) => server.running > 0).map(slotOf));
      const update = updateOf(running, site, busy);
      const assigned = new Set(assignedSlots(update));
      if (earlier.pid !== pid) earlier = { pid, counts: new Map() };
      for (const server of servers)
        if (assigned.has(slotOf(server))) earlier.counts.set(slotOf(server), server);
      return update;
    },
    passHolds: async (before, site) => {
      const sections = [...new Set([...before, ...Object.keys(site.maps.holds ?? {})])];
      if (sections.length === 0) return;
      const commands = sections.flatMap((section) => holdCommands(section, site));
      const { oldWorkers = [] } = (await masterAt(masterSocket)) ?? {};
      await Promise.all(oldWorkers.map((pid) => send(pid, commands)));
    },
  };
}
