// Findings about access that an earlier release has left open. Pure.

import type { StoreView } from '../../../consensus/index.ts';
import type { CheckResult } from '../../objects/health/finding.ts';
import type { ObjectView } from '../../objects/objects.ts';
import { hasUnconfirmedIps, UNCONFIRMED_IPS } from '../../objects/routing/external-ips.ts';
import { unlimitedTokens } from '../../zone/pki/join-tokens.ts';
import { timeText } from '../extra-replies.ts';

const FAULT = { check: 'exposure', severity: 'fault', peers: [] } as const;

const tokenFindings = (records: StoreView, nowMs: number): readonly CheckResult[] =>
  unlimitedTokens(records, nowMs).map(({ id, usesLeft, expiresAtMs }) => ({
    ...FAULT,
    about: `token ${id}`,
    sentence: `the join token ${id} admits ${usesLeft} more machines until ${timeText(expiresAtMs)}, and each of them can read all Secrets`,
    remedy: `skein token revoke ${id}; skein token create --uses N prints one for as many as you need`,
  }));

const externalIpFindings = (view: Pick<ObjectView, 'list'>): readonly CheckResult[] =>
  view
    .list('Service')
    .filter(hasUnconfirmedIps)
    .map(({ metadata: { namespace, name }, spec }) => ({
      ...FAULT,
      about: `Service ${namespace}/${name}`,
      sentence: `Service ${namespace}/${name} gets the traffic of all pods to ${spec!.externalIPs!.join(', ')}, and no administrator has confirmed that`,
      remedy: `to end it, skein patch service ${name} -n ${namespace} -p '{"spec":{"externalIPs":null}}'; to confirm it, skein annotate service ${name} -n ${namespace} ${UNCONFIRMED_IPS}-`,
    }));

export const openAccessFindings = (
  view: Pick<ObjectView, 'list'>,
  records: StoreView,
  nowMs: number,
): readonly CheckResult[] => [...tokenFindings(records, nowMs), ...externalIpFindings(view)];
