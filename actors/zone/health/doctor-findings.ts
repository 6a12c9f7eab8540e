// Turns the results of the doctor's checks into findings, and merges them with the findings about objects. Pure.

import { hash64 } from '../../kinds/values/stable-hash.ts';
import type { CheckResult, Finding, Impact, Remedy } from '../../objects/health/finding.ts';
import { sortFindings } from './finding-formats.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';

/** The kind of the subject of a check's finding. */
export const DOCTOR = 'Doctor';

/** The impact of a fault by check. Other faults are risks. */
const IMPACTS: Readonly<Record<string, Impact>> = {
  quorum: 'outage',
  'single writers': 'outage',
  volumes: 'degraded',
  engine: 'degraded',
  sandboxes: 'degraded',
  ingress: 'degraded',
  webhooks: 'degraded',
  'zone unreachable': 'degraded',
};

/** The checks whose faults are critical, because they mean that writes have stopped or may stop soon. */
const CRITICAL = new Set(['margin', 'room']);

/** Checks whose results about a lost machine only repeat that it is lost. */
const REPEATS = new Set(['answers', 'members', 'links']);

const capitalised = (text: string): string => text.slice(0, 1).toUpperCase() + text.slice(1);

const remediesOf = (remedy: string | undefined): readonly Remedy[] =>
  remedy === undefined
    ? []
    : [{ text: /^(skein|kubectl) /.test(remedy) ? `Run \`${remedy}\`` : capitalised(remedy) }];

export function findingOfCheck({
  check,
  severity,
  peers,
  about,
  sentence,
  remedy,
}: CheckResult): Finding {
  const rule = check.replaceAll(' ', '-');
  return {
    kind: DOCTOR,
    namespace: '',
    name: `${rule}.${hash64(about ?? [...peers].sort().join()).slice(0, 8)}`,
    rule,
    impact: severity === 'note' ? 'note' : (IMPACTS[check] ?? 'risk'),
    severity: CRITICAL.has(check) ? 'critical' : 'warning',
    // The name of a machine keeps its spelling.
    title: peers.some((name) => sentence.startsWith(name)) ? sentence : capitalised(sentence),
    remedies: remediesOf(remedy),
    machines: peers,
  };
}

const isAbout = ({ check, peers, about }: CheckResult, { kind, name, rule }: Finding): boolean =>
  kind === 'Zone'
    ? check === 'zone unreachable' && about === name
    : rule === MACHINE_LOST && check !== 'quorum' && peers.includes(name);

/** A lost machine or zone absorbs the results that are about it. The loss of the quorum stays a finding of its own. */
export function withChecks(
  findings: readonly Finding[],
  results: readonly CheckResult[],
): readonly Finding[] {
  const absorbers = results.map((result) => findings.find((finding) => isAbout(result, finding)));
  const merged = findings.map((finding): Finding => {
    const effects = results
      .filter((_, index) => absorbers[index] === finding && finding.kind === 'Node')
      .filter(({ check, severity }) => severity === 'fault' && !REPEATS.has(check))
      .map(findingOfCheck);
    const affects = effects.map(({ kind, namespace, name, title }) => ({
      kind,
      namespace,
      name,
      text: title,
    }));
    const remedies = effects.flatMap((effect) => (effect.rule === 'margin' ? [] : effect.remedies));
    return {
      ...finding,
      affects: [...(finding.affects ?? []), ...affects],
      remedies: [...finding.remedies, ...remedies],
    };
  });
  const others = results.filter((_, index) => absorbers[index] === undefined);
  return sortFindings([...merged, ...others.map(findingOfCheck)]);
}

/** Whether the doctor's own checks do not report the finding already, as they do for lost machines and zones. */
export const addsToChecks = ({ kind, rule, affects = [] }: Finding): boolean =>
  affects.length > 0 || (kind !== 'Zone' && rule !== MACHINE_LOST);
