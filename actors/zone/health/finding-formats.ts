// The three released formats of a finding: the API's status, the line of `skein doctor`, and the stored alert. Pure.

import { timestamp } from '../../kinds/meta/meta.ts';
import { compareFindings, explanationOf } from '../../objects/health/finding.ts';
import type { CheckResult, Finding, FindingStatus, Subject } from '../../objects/health/finding.ts';
import { idOf, type AlertProblem } from './alert.ts';
import { remedyText } from './symptoms/remedies.ts';
import { REQUEST_COUNTS } from './symptoms/request-counts.ts';

export function findingStatusOf(finding: Finding): FindingStatus {
  const { kind, namespace, name, rule, impact, title, why = '', sinceMs } = finding;
  const { observations = [], evidence = [], affects = [], remedies } = finding;
  return {
    subject: { kind, namespace, name },
    rule,
    impact,
    title,
    ...(why !== '' && { cause: why }),
    ...(observations.length > 0 && { observations }),
    evidence,
    affects,
    remedies,
    ...(sinceMs !== undefined && { since: timestamp(sinceMs) }),
  };
}

/** The worst first, in the order in which clients merge the findings of several zones. */
export const sortFindings = <F extends Finding>(findings: readonly F[]): readonly F[] =>
  findings
    .map((finding) => ({ finding, status: findingStatusOf(finding) }))
    .sort((a, b) => compareFindings(a.status, b.status))
    .map(({ finding }) => finding);

export function checkResultOf(finding: Finding): CheckResult {
  const { kind, namespace, name, rule, impact, title, machines = [] } = finding;
  const why = explanationOf(finding.why, finding.observations);
  const [remedy] = finding.remedies;
  const quoted = finding.evidence?.find(({ label }) => label !== REQUEST_COUNTS)?.lines.at(-1);
  const effects = (finding.affects ?? []).slice(0, 3).map(({ text }) => text);
  const parts = [
    title,
    why === '' ? '' : `: ${why}`,
    quoted === undefined ? '' : ` (${quoted})`,
    effects.length === 0 ? '' : `; as a result: ${effects.join('; ')}`,
  ];
  return {
    check: rule,
    severity: impact === 'note' ? 'note' : 'fault',
    peers: machines,
    about: `${kind}/${namespace}/${name}`,
    sentence: parts.join(''),
    ...(remedy !== undefined && { remedy: remedyText(remedy) }),
  };
}

/** What an alert stores of a finding. Notifications look up the evidence when they are sent. */
export function alertProblemOf(finding: Finding, causes: readonly Subject[] = []): AlertProblem {
  const { kind, namespace, name, rule, severity = 'warning', title, why, machines } = finding;
  const [remedy] = finding.remedies;
  return {
    kind,
    namespace,
    name,
    rule,
    severity,
    title,
    why,
    machines,
    remedy: remedy && remedyText(remedy),
    ...(causes.length > 0 && { because: [...new Set(causes.map(idOf))] }),
  };
}

/** The finding that has the alert's subject as its own, or else among its consequences. */
export const findingOfAlert = <F extends Finding>(
  id: string,
  findings: readonly F[],
): F | undefined =>
  findings.find((one) => idOf(one) === id) ??
  findings.find(({ affects = [] }) => affects.some((one) => idOf(one) === id));
