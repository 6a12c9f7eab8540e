// Finds aggregated API servers (APIServices) that do not answer, which breaks discovery for clients.

import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

export const apiServiceCheck: Check = ({ servers = [] }) =>
  servers.flatMap(({ object, away }): readonly CheckResult[] => {
    if (away === undefined) return [];
    const since = away.since === undefined ? '' : ` since ${away.since}`;
    const why = away.why === undefined ? '' : ` (${away.why})`;
    return [
      {
        check: 'api services',
        severity: 'fault',
        peers: [],
        about: object,
        sentence: `the server of ${object} is unavailable${since}, so its requests get 503${why}`,
        remedy: `fix the server, or remove it: kubectl delete ${object}`,
      },
    ];
  });
