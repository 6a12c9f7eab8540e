// The PKI feature: signs certificate requests, fills token Secrets, and renews the front proxy's keys.

import { frontProxyDuty } from '../../zone/pki/front-proxy/front-proxy-actor.ts';
import { pkiRules } from '../../zone/pki/record-rules.ts';
import { clusterRecord } from '../../zone/pki/records.ts';
import { publishedApis } from '../../zone/pki/rotation/rotation.ts';
import { signingDuty } from '../../zone/pki/signing/signing-actor.ts';
import { tokenSecretDuty } from '../../zone/pki/token-secrets/token-secret-actor.ts';
import type { Feature } from '../feature.ts';

export const pkiFeature: Feature = {
  duties: ({
    parts: { store, objects },
    ports: {
      api: { certificates, frontProxyKeys, accountTokens: tokens },
    },
  }) => [
    ...(certificates === undefined ? [] : [signingDuty(objects, certificates)]),
    ...(frontProxyKeys === undefined ? [] : [frontProxyDuty(objects, frontProxyKeys)]),
    tokenSecretDuty({
      store,
      objects,
      tokens,
      authority: () => {
        const cluster = clusterRecord.read(store.view);
        return cluster === undefined ? '' : publishedApis(cluster);
      },
    }),
  ],
  recordRules: ({ nodeOf, authorization }) => pkiRules(nodeOf, authorization.mayAll),
};
