// CertificateSigningRequest: a request for a certificate, which somebody approves and a signer signs.

import type {
  CertificateSigningRequest,
  CertificateSigningRequestCondition,
} from 'kubernetes-types/certificates/v1.d.ts';
import type { KindDefinition } from '../kind-definition.ts';
import { timestamp } from '../meta/meta.ts';
import { pathSegmentProblems } from '../../values/name-rules.ts';
import { ageColumn, column, formatAge, nameColumn } from '../columns.ts';
import { validateApproval, validateRequest } from './signing-request-validation.ts';

type Extra = Record<string, string[]>;

export const certificateSigningRequestKind: KindDefinition<'CertificateSigningRequest'> = {
  names: {
    kind: 'CertificateSigningRequest',
    group: 'certificates.k8s.io',
    version: 'v1',
    plural: 'certificatesigningrequests',
    singular: 'certificatesigningrequest',
    shortNames: ['csr'],
    categories: [],
    namespaced: false,
  },
  schema: 'certificates.v1.CertificateSigningRequest',
  subresources: ['approval', 'status'],
  columns: [
    nameColumn(),
    ageColumn(),
    column('SignerName', 'The requested signer.', ({ spec }) => spec?.signerName ?? ''),
    column('Requestor', 'The requesting user.', ({ spec }) => spec?.username ?? ''),
    column('RequestedDuration', 'The requested validity period.', ({ spec }) =>
      spec?.expirationSeconds === undefined ? '<none>' : formatAge(spec.expirationSeconds * 1_000),
    ),
    column('Condition', 'The status of the request.', conditionText),
  ],
  selectableFields: { 'spec.signerName': ({ spec }) => spec?.signerName ?? '' },
  strategy: {
    nameProblems: pathSegmentProblems,
    setDefaults: () => undefined,
    validate: validateRequest,
    validateUpdate: () => [],
    validateStatus: validateApproval,
    hasStatus: true,
    countsGenerations: false,
    prepareCreate: (request, { user }) => {
      request.status = {};
      if (request.spec === undefined) return;
      const { username: _u, uid: _i, groups: _g, extra: _e, ...spec } = request.spec;
      request.spec = { ...spec, username: user?.name ?? '', groups: [...(user?.groups ?? [])] };
      if (user?.uid !== undefined) request.spec.uid = user.uid;
      if (user?.extra !== undefined) request.spec.extra = structuredClone(user.extra) as Extra;
    },
    prepareUpdate: (next, old) => {
      next.spec = structuredClone(old.spec);
    },
    prepareStatus: (next, old, { subresource, nowMs }) => {
      const isApproval = (one: CertificateSigningRequestCondition): boolean =>
        one.type === 'Approved' || one.type === 'Denied';
      const status = (next.status ??= {});
      if (subresource === 'approval') {
        delete status.certificate;
        if (old.status?.certificate !== undefined) status.certificate = old.status.certificate;
      } else {
        const retained = (old.status?.conditions ?? []).filter(isApproval);
        const given = (status.conditions ?? []).filter((one) => !isApproval(one));
        status.conditions = [...retained, ...given];
        if (status.conditions.length === 0) delete status.conditions;
      }
      if (nowMs === undefined) return;
      setTimes(status.conditions ?? [], old.status?.conditions ?? [], timestamp(nowMs));
    },
  },
};

/** Sets the time of each condition that is new or changed. */
function setTimes(
  conditions: readonly CertificateSigningRequestCondition[],
  old: readonly CertificateSigningRequestCondition[],
  now: string,
): void {
  const keyOf = ({ type, status }: CertificateSigningRequestCondition): string =>
    `${status} ${type}`;
  const before = new Map(old.toReversed().map((condition) => [keyOf(condition), condition]));
  for (const condition of conditions) {
    condition.lastUpdateTime ??= now;
    if (condition.lastTransitionTime !== undefined) continue;
    const same = before.get(keyOf(condition));
    condition.lastTransitionTime = same?.lastTransitionTime ?? now;
  }
}

function conditionText({ status }: Readonly<CertificateSigningRequest>): string {
  const has = (type: string): boolean =>
    (status?.conditions ?? []).some((one) => one.type === type);
  const present = ['Approved', 'Denied', 'Failed'].filter(has);
  if (present.length === 0) present.push('Pending');
  if ((status?.certificate ?? '') !== '') present.push('Issued');
  return present.join(',');
}
