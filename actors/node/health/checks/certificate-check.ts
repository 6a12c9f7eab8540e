// Finds webhooks, converters and API servers of users whose certificates end soon.

import { timestamp } from '../../../kinds/meta/meta.ts';
import type { Check, Finding } from '../finding.ts';

const SOON_MS = 14 * 24 * 60 * 60_000;
/** Programs renew a certificate before so little of its time is left. */
const LATE_PART = 1 / 4;
/** The most objects that a finding names. */
const NAMED_LIMIT = 3;

export const certificateCheck: Check = ({ peers, servers = [] }) =>
  [...new Set(servers.map(({ server }) => server))].flatMap((server): readonly Finding[] => {
    const seen = peers.flatMap(({ name, wallMs, extensions }) =>
      (extensions?.certificates ?? [])
        .filter((one) => one.server === server)
        .map(({ life }) => ({ name, wallMs, life })),
    );
    // Whoever saw the one that ends last saw the newest.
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
        sentence: `the certificate of ${server} ${leftMs > 0 ? 'ends' : 'ended'}${end}, and ${named} needs it`,
        remedy: 'renew it, and see that the caBundle there still fits',
      },
    ];
  });
