// `skein doctor`: finds problems of machines, links and workloads, each with its reason and what to do.

import type { CheckResult } from '../../../actors/index.ts';
import { groupBy } from '../../../runtime/index.ts';
import type { Command } from '../../shell/command.ts';
import { agoText } from '../../shell/durations.ts';
import { EXIT, wrongUsage } from '../../shell/failure.ts';
import { probeText, requestProbe } from '../doctor-probe.ts';
import { formatValue, outputFormat } from '../../output/object-output.ts';
import { visible } from '../../output/table.ts';

export type ShownResult = Pick<CheckResult, 'severity' | 'sentence' | 'remedy'>;

/** An object of kind Diagnosis in skein.dev/v1. */
export interface Diagnosis {
  readonly status: {
    readonly answered: number;
    readonly asked: number;
    readonly direct: number;
    readonly relayed: number;
    readonly slowestMs?: number;
    readonly findings: readonly ShownResult[];
    readonly omitted: number;
    /** The last probe of each node, the newest first. */
    readonly probes?: readonly { readonly passed: boolean; readonly ageSeconds: number }[];
    /** Absent if the peer runs 0.3.0 or earlier. */
    readonly exposed?: readonly {
      readonly owner: string;
      readonly protocol: string;
      readonly port: number;
      readonly isRestricted: boolean;
    }[];
  };
}

export const DIAGNOSIS_PATH = '/apis/skein.dev/v1/diagnoses/self';

/** The queried peer waits up to 3 s for the other peers. */
const DIAGNOSIS_TIMEOUT_MS = 15_000;

const plural = (count: number, one: string): string => `${count} ${one}${count === 1 ? '' : 's'}`;

export const findingLine = ({ severity, sentence, remedy }: ShownResult): string =>
  `${severity === 'fault' ? 'fault' : 'note '}  ${visible(`${sentence}${remedy === undefined ? '' : ` -> ${remedy}`}`)}\n`;

function lastProbesText({ status: { probes = [] } }: Diagnosis): string {
  if (probes.length === 0) return '';
  const passed = probes.filter((probe) => probe.passed).length;
  const ages = new Set(
    [probes[0]!, probes.at(-1)!].map(({ ageSeconds }) =>
      agoText(new Date(0).toISOString(), ageSeconds * 1_000),
    ),
  );
  return `last probe: passed on ${passed} of ${plural(probes.length, 'node')}, ${[...ages].join(' to ')} ago\n`;
}

function exposedText({ status: { exposed = [] } }: Diagnosis): string {
  return [...groupBy(exposed, ({ owner }) => owner)]
    .map(([owner, all]) => {
      const ports = all.map(
        ({ port, protocol, isRestricted }) =>
          `${port}/${protocol}${isRestricted ? ' (some clients)' : ''}`,
      );
      return `reachable from outside: ${visible(owner)} at ${ports.join(', ')}\n`;
    })
    .join('');
}

/** Formats a diagnosis for people. */
export function diagnosisText({ status }: Diagnosis): string {
  const { answered, asked, direct, relayed, slowestMs, findings, omitted } = status;
  const slowest = slowestMs === undefined ? '' : `, round trips up to ${slowestMs} ms`;
  const links = `${plural(direct, 'link')} direct, ${relayed} relayed${slowest}`;
  const more = omitted === 0 ? '' : `and ${omitted} more\n`;
  const faults = findings.filter(({ severity }) => severity === 'fault').length + omitted;
  const verdict = faults === 0 ? 'healthy' : plural(faults, 'fault');
  const summary = `${answered} of ${plural(asked, 'peer')} answered, ${links}: ${verdict}\n`;
  return `${findings.map(findingLine).join('')}${more}${exposedText({ status })}${lastProbesText({ status })}${summary}`;
}

const isHealthy = ({ status }: Diagnosis): boolean =>
  status.omitted === 0 && status.findings.every(({ severity }) => severity !== 'fault');

export const doctorCommand: Command = {
  name: 'doctor',
  summary: 'Diagnose the cluster, and suggest a remedy for each problem',
  usage: '[--probe [--node NAME]]',
  flags: {
    probe: { help: 'first run a real pod on up to ten nodes, and check its network' },
    node: { value: 'NAME', help: 'with --probe: probe only this node, and examine nothing else' },
    output: { short: 'o', value: 'FORMAT', help: 'json or yaml' },
  },
  asksPeer: true,
  examples: ['skein doctor', 'skein doctor --probe', 'skein doctor -o json'],
  run: async ({ args, terminal, session }) => {
    const format = outputFormat(args.text('output'), 'doctor');
    if (args.positionals.length > 0) {
      throw wrongUsage('`skein doctor` takes no arguments: it checks all peers.', 'doctor');
    }
    const isProbing = args.isSet('probe') === true;
    const node = args.text('node');
    if (node !== undefined && !isProbing) throw wrongUsage('--node needs --probe.', 'doctor');
    const { client } = await session();
    const isValue = format === 'json' || format === 'yaml';
    const probe = isProbing ? await requestProbe(client, node, terminal.interrupted) : undefined;
    if (probe !== undefined) {
      terminal.out(isValue ? formatValue(probe, format) : probeText(probe));
      if (!probe.status.passed) return EXIT.refused;
      if (node !== undefined || isValue) return EXIT.done;
    }
    const diagnosis = await client.json<Diagnosis>({
      path: DIAGNOSIS_PATH,
      timeoutMs: DIAGNOSIS_TIMEOUT_MS,
    });
    terminal.out(isValue ? formatValue(diagnosis, format) : diagnosisText(diagnosis));
    return isHealthy(diagnosis) ? EXIT.done : EXIT.refused;
  },
};
