// Merges the results of the doctor's checks of machines and links with the findings about objects. Pure.

import { compareFindings } from '../../objects/health/finding.ts';
import type { FindingStatus, Impact, Remedy } from '../../objects/health/finding.ts';
import type { AlertProblem } from './alert.ts';
import { problemOf as problemOfSymptom } from './alert-controller.ts';
import type { Diagnosed } from './diagnoser.ts';
import { problemOf, type Finding as CheckResult } from './finding-alerts.ts';
import { MACHINE_LOST } from './symptoms/machine-symptoms.ts';
import { remedyText } from './symptoms/remedies.ts';

/** A finding, with the alert that it would raise. */
export interface ListedFinding {
  readonly status: FindingStatus;
  readonly problem: AlertProblem;
}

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

/** Checks whose results about a lost machine only repeat that it is lost. */
const REPEATS = new Set(['answers', 'members', 'links']);

const remediesOf = ({ remedy }: CheckResult): readonly Remedy[] =>
  remedy === undefined
    ? []
    : [
        {
          text: /^(skein|kubectl) /.test(remedy)
            ? `Run \`${remedy}\``
            : remedy.replace(/^./, (first) => first.toUpperCase()),
        },
      ];

function findingOfCheck(result: CheckResult): ListedFinding {
  const problem = problemOf([result]);
  const { kind, namespace, name, rule, title } = problem;
  const impact = result.severity === 'note' ? 'note' : (IMPACTS[result.check] ?? 'risk');
  const status = {
    subject: { kind, namespace, name },
    rule,
    impact,
    title,
    evidence: [],
    affects: [],
    remedies: remediesOf(result),
  };
  return { problem, status };
}

/** A lost machine or zone absorbs the results that are about it. The loss of the quorum stays a finding of its own. */
export function withChecks(
  findings: readonly Diagnosed[],
  results: readonly CheckResult[],
): readonly ListedFinding[] {
  const left = new Set(results);
  const merged = findings.map(({ symptom, ...status }): ListedFinding => {
    const { kind, name } = status.subject;
    const own = [...left].filter(({ check, peers, about }) =>
      kind === 'Zone'
        ? check === 'zone unreachable' && about === name
        : status.rule === MACHINE_LOST && check !== 'quorum' && peers.includes(name),
    );
    for (const result of own) left.delete(result);
    const effects = own.filter(
      ({ check, severity }) => kind === 'Node' && severity === 'fault' && !REPEATS.has(check),
    );
    const affects = effects
      .map(findingOfCheck)
      .map(({ status: { subject, title } }) => ({ ...subject, text: title }));
    const remedies = effects.filter(({ check }) => check !== 'margin').flatMap(remediesOf);
    return {
      problem: problemOfSymptom(symptom),
      status: {
        ...status,
        affects: [...status.affects, ...affects],
        remedies: [...status.remedies, ...remedies],
      },
    };
  });
  return [...merged, ...[...left].map(findingOfCheck)].sort((a, b) =>
    compareFindings(a.status, b.status),
  );
}

/** The findings about objects as lines of `skein doctor`, whose own checks already report lost machines and zones. */
export const asCheckResults = (findings: readonly Diagnosed[]): readonly CheckResult[] =>
  findings
    .filter(
      ({ subject, rule, affects }) =>
        affects.length > 0 || (subject.kind !== 'Zone' && rule !== MACHINE_LOST),
    )
    .map(({ symptom, rule, impact, title, cause, evidence, affects, remedies: [remedy] }) => {
      const quoted = evidence[0]?.lines.at(-1);
      const effects = affects.slice(0, 3).map(({ text }) => text);
      return {
        check: rule,
        severity: impact === 'note' ? 'note' : 'fault',
        peers: symptom.machines ?? [],
        about: `${symptom.kind}/${symptom.namespace}/${symptom.name}`,
        sentence: `${title}${cause === undefined ? '' : `: ${cause.replace(/\.$/, '')}`}${quoted === undefined ? '' : ` (${quoted})`}${effects.length === 0 ? '' : `; as a result: ${effects.join('; ')}`}`,
        ...(remedy !== undefined && { remedy: remedyText(remedy) }),
      };
    });
