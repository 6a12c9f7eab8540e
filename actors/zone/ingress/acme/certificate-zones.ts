// ACME in a spread namespace: the home zone orders the certificates, and waits until the other zones have the challenges.

import type { Store } from '../../../../consensus/index.ts';
import type { FederationLinks } from '../../../../mesh/index.ts';
import type { Clock } from '../../../../runtime/index.ts';
import { charterRecord, spreadOf } from '../../../objects/federation/charter.ts';
import { readOrigin } from '../../../objects/federation/mirror-origins.ts';
import { askWhetherMirrored } from '../../../objects/federation/mirror-progress.ts';
import { canValidateByDns } from '../../../objects/global-dns/dns-challenges.ts';
import { storeKey } from '../../../objects/store/object-keys.ts';
import type { AcmeRequest } from './certificate-requests.ts';

/** How often a reachable zone is asked whether it has the challenges. Each request waits for a second. */
const MIRROR_TRIES = 10;

export interface CertificateZones {
  /** The other zone that orders this certificate; undefined if this zone does. */
  readonly orderedBy: (request: AcmeRequest) => string | undefined;
  /** Whether the name servers of a delegated domain can answer the DNS-01 challenge of a wildcard. */
  readonly canValidateByDns: (namespace: string, wildcard: string) => boolean;
  /** Whether other zones mirror the challenges that this zone writes into the namespace. */
  readonly isMirrored: (namespace: string) => boolean;
  /** Resolves once the namespace's reachable zones have mirrored this revision, or have had time to. */
  readonly mirrored: (namespace: string, revision: number, clock: Clock) => Promise<void>;
  /** Calls back when home zones or domains may have changed. Returns a function that stops watching. */
  readonly watch: (changed: () => void) => () => void;
}

export function createCertificateZones(
  store: Pick<Store, 'view' | 'watch'>,
  links: Pick<FederationLinks, 'zones' | 'open'>,
): CertificateZones {
  const { view: records } = store;
  return {
    orderedBy: ({ namespace, secret, certificate }) => {
      const spread = spreadOf(records, namespace);
      if (spread === undefined || spread.isHome) return undefined;
      // A certificate that this zone has obtained itself is renewed here until the home zone's replaces it.
      const origin = readOrigin(records, storeKey({ kind: 'Secret', namespace, name: secret }));
      return certificate !== undefined && origin === undefined ? undefined : spread.home;
    },
    canValidateByDns: (namespace, wildcard) => canValidateByDns(records, namespace, wildcard),
    isMirrored: (namespace) => spreadOf(records, namespace)?.isHome === true,
    mirrored: async (namespace, revision, clock) => {
      const { among = [] } = spreadOf(records, namespace) ?? {};
      const zones = links
        .zones()
        .filter(({ name, isReachable }) => isReachable && among.includes(name));
      const waits = zones.map(async ({ name }) => {
        for (let left = MIRROR_TRIES; left > 0; left--) {
          if (await askWhetherMirrored(links, clock, name, revision)) return;
        }
      });
      await Promise.all(waits);
    },
    watch: (changed) => charterRecord.watch(store, changed),
  };
}
