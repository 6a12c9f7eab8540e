// Finds admission and conversion webhooks that do not answer, which may block all writes that they handle.

import { timestamp } from '../../../kinds/meta/meta.ts';
import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

const requests = (count: number): string => (count === 1 ? '1 request' : `${count} requests`);

export const webhookCheck: Check = ({ peers, servers = [] }) =>
  servers.flatMap(({ webhook, object, isDispensable = false }): readonly CheckResult[] => {
    const seen = peers.flatMap(({ name, extensions }) =>
      (extensions?.webhooks ?? [])
        .filter(({ id }) => id === webhook?.id)
        .map((failure) => ({ ...failure, name })),
    );
    if (webhook === undefined || seen.length === 0) return [];
    const sum = (of: 'passed' | 'refused'): number => seen.reduce((all, one) => all + one[of], 0);
    const refused = sum('refused');
    const passed = sum('passed');
    const effects = [
      ...(refused > 0 ? [`${requests(refused)} refused`] : []),
      ...(passed > 0 ? [`${requests(passed)} admitted without it`] : []),
    ];
    const since = timestamp(Math.min(...seen.map(({ sinceMs }) => sinceMs)));
    const what = `${webhook.title} of ${object}`;
    const history = `${effects.join(' and ')} since ${since}`;
    // A webhook that other peers reach is still a problem for the peers that do not.
    const failing = seen.filter(({ answersAgain }) => !answersAgain);
    const check = 'webhooks';
    if (failing.length === 0) {
      const sentence = `${what} failed and has recovered: ${history}`;
      return [{ check, severity: 'note', peers: seen.map(({ name }) => name), sentence }];
    }
    const around = `, or remove it: kubectl delete ${object}`;
    return [
      {
        check,
        severity: 'fault',
        peers: failing.map(({ name }) => name),
        about: what,
        sentence: `${what} fails: ${history} (${failing[0]!.why})`,
        remedy: `fix its server${isDispensable && refused > 0 ? around : ''}`,
      },
    ];
  });
