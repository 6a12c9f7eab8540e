// Finds admission webhooks, conversion webhooks and aggregated API servers whose certificates expire soon.

import { timestamp } from '../../../kinds/meta/meta.ts';
import type { CheckResult } from '../../../objects/health/finding.ts';
import type { Check } from '../examination.ts';

const SOON_MS = 14 * 24 * 60 * 60_000;
/** Automatic renewal happens before only this fraction of a certificate's lifetime is left. */
const LATE_PART = 1 / 4;
/** The most objects that a finding names. */
const NAMED_LIMIT = 3;

export const certificateCheck: Check = ({ peers, servers = [] }) =>
  [...new Set(servers.map(({ server }) => server))].flatMap((server): readonly CheckResult[] => {
    const seen = peers.flatMap(({ name, wallMs, extensions }) =>
      (extensions?.certificates ?? [])
        .filter((one) => one.server === server)
        .map(({ life }) => ({ name, wallMs, life })),
    );
    // The certificate that expires last is the newest one that any peer has seen.
    const [newest] = seen.sort((a, b) => (b.life?.untilMs ?? 0) - (a.life?.untilMs ?? 0));
    if (newest === undefined) return [];
    const { name, wallMs, life } = newest;
    const leftMs = life === undefined ? 0 : life.untilMs - wallMs;
    if (leftMs > SOON_MS) return [];
    const isLate = life === undefined || leftMs < (life.untilMs - life.fromMs) * LATE_PART;
    const end = life === undefined ? '' : ` at ${timestamp(life.untilMs)}`;
    const users = [
      ...new Set(servers.filter((one) => one.server === server).map(({ object }) => object)),
    ];
    const more = users.length > NAMED_LIMIT ? ` and ${users.length - NAMED_LIMIT} more` : '';
    const named = users.slice(0, NAMED_LIMIT).join(', ') + more;
    return [
      {
        check: 'certificates',
        severity: isLate ? 'fault' : 'note',
        peers: [name],
        about: server,
        sentence: `the certificate of ${server} ${leftMs > 0 ? 'expires' : 'expired'}${end}, and ${named} needs it`,
        remedy: 'renew it, and check that the caBundle still matches',
      },
    ];
  });
