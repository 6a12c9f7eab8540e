// The PKI feature: signs certificate requests, and renews the front proxy's keys.

import { frontProxyDuty } from '../../zone/pki/front-proxy/front-proxy-actor.ts';
import { pkiRules } from '../../zone/pki/record-rules.ts';
import { signingDuty } from '../../zone/pki/signing/signing-actor.ts';
import type { Feature } from '../feature.ts';

export const pkiFeature: Feature = {
  duties: ({
    parts: { objects },
    ports: {
      api: { certificates, frontProxyKeys },
    },
  }) => [
    ...(certificates === undefined ? [] : [signingDuty(objects, certificates)]),
    ...(frontProxyKeys === undefined ? [] : [frontProxyDuty(objects, frontProxyKeys)]),
  ],
  recordRules: ({ nodeOf, authorization }) => pkiRules(nodeOf, authorization.mayAll),
};
