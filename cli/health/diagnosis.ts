// Asks a peer for the diagnosis of the cluster, and formats it.

import type { CheckResult, DiagnosisObject } from '../../actors/index.ts';
import type { Client } from '../client/client.ts';
import { agoText } from '../shell/ages.ts';
import { visible } from '../output/table.ts';

export type ShownResult = Pick<CheckResult, 'severity' | 'sentence' | 'remedy'>;

export interface Diagnosis {
  readonly status: Omit<DiagnosisObject['status'], 'findings'> & {
    readonly findings: readonly ShownResult[];
  };
}

/** The queried peer waits for the other peers, for ports, metrics and logs. */
const DIAGNOSIS_TIMEOUT_MS = 30_000;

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
  return [...Map.groupBy(exposed, ({ owner }) => owner)]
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

export const isHealthy = ({ status }: Diagnosis): boolean =>
  status.omitted === 0 && status.findings.every(({ severity }) => severity !== 'fault');

export const requestDiagnosis = ({ api }: Client): Promise<Diagnosis> =>
  api.diagnoses.get('self', { query: { logs: 'true' }, timeoutMs: DIAGNOSIS_TIMEOUT_MS });
