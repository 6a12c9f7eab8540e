// What the workers of the proxy are doing now in some sections: running, waiting and failed requests. Pure.

import { HOLDS_TABLE, STREAMS_TABLE } from './holds/hold-lines.ts';
import { serverErrorsOf } from './proxy-traffic.ts';

export interface ServerActivity {
  readonly section: string;
  readonly slot: string;
  readonly address: string;
  /** False for a server that was removed, and only finishes its requests. */
  readonly isInUse: boolean;
  /** The requests in progress, without `streams`. */
  readonly running: number;
  /** WebSockets and event streams. */
  readonly streams: number;
  /** The requests that it was given. */
  readonly sent: number;
  /** Those of them whose response has begun. */
  readonly answered: number;
  /** The requests that have ended. */
  readonly responses: number;
  /** Those of them with a status of 500 or more, or without a valid response. */
  readonly failures: number;
}

export interface PauseActivity {
  /** The requests that were held. */
  readonly count: number;
  /** Those of them that have not ended. */
  readonly open: number;
  /** When the first one came, modulo `TIME_MODULUS`. */
  readonly firstMs: number;
}

/** Counters begin at zero in each worker. After a reload, old workers live until their last request has ended. */
export interface WorkerActivity {
  readonly pid: number;
  readonly servers: readonly ServerActivity[];
  /** By section: the requests that got a status of 500 or more, or no response. */
  readonly failures: ReadonlyMap<string, number>;
  readonly pauses: ReadonlyMap<string, PauseActivity>;
}

/** The type 6 selects a section's own line and those of its servers. */
export const activityCommands = (sections: readonly string[]): readonly string[] => [
  ...sections.map((section) => `show stat ${section} 6 -1`),
  `show table ${HOLDS_TABLE}`,
  `show table ${STREAMS_TABLE}`,
];

const RESPONSE_COLUMNS = ['1xx', '2xx', '3xx', '4xx', '5xx', 'other'].map((one) => `hrsp_${one}`);

/** Parses the output of `activityCommands`. */
export function parseActivity(pid: number, text: string): WorkerActivity {
  const columns = /^# (pxname,.*)$/m.exec(text)?.[1]?.split(',') ?? [];
  const streams = new Map<string, number>();
  const pauses = new Map<string, PauseActivity>();
  for (const [, key = '', data = ''] of text.matchAll(/ key=(\S+) (.*)/g)) {
    const valueOf = (name: string): number => Number(new RegExp(`${name}=(\\d+)`).exec(data)?.[1]);
    const open = valueOf('conn_cur');
    if (key.includes('/')) streams.set(key, open);
    else pauses.set(key, { count: valueOf('http_req_cnt'), open, firstMs: valueOf('gpt0') });
  }
  const servers: ServerActivity[] = [];
  const failures = new Map<string, number>();
  for (const [line, section = '', slot = ''] of text.matchAll(/^([^#,\s]+),([^,\s]+),.*/gm)) {
    const cells = line.split(',');
    const cell = (name: string): string => cells[columns.indexOf(name)] ?? '';
    const sum = (...names: readonly string[]): number =>
      names.reduce((total, name) => total + Number(cell(name)), 0);
    if (slot === 'BACKEND') {
      failures.set(section, cell('hrsp_5xx') === '' ? 0 : serverErrorsOf(sum));
      continue;
    }
    const ownStreams = streams.get(`${section}/${slot}`) ?? 0;
    servers.push({
      section,
      slot,
      address: cell('addr').replace(/^\[?(.*?)\]?:\d+$/, '$1'),
      isInUse: !cell('status').startsWith('MAINT'),
      running: Math.max(0, sum('scur') - ownStreams),
      streams: ownStreams,
      sent: sum('stot'),
      answered: sum(...RESPONSE_COLUMNS),
      responses: sum(...RESPONSE_COLUMNS, 'eresp'),
      failures: sum('hrsp_5xx', 'eresp'),
    });
  }
  return { pid, servers, failures, pauses };
}
