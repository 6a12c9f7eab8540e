// Lists and revokes API tokens and client certificates, as API resources.

import { failed, ok, SkeinError, type Result } from '../../../runtime/index.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';
import { CATCH_UP_TIMEOUT_MS, changeRecord } from '../../objects/users/record-changes.ts';
import { credentialRecords, credentialsIn } from '../../objects/users/records.ts';
import type { CredentialRecord } from '../../objects/users/records.ts';
import { announceUsers, type UserMirrorDependencies } from '../../zone/users/user-mirror.ts';
import { apiVersion, reply, timeText, type BuiltBy } from '../extra-replies.ts';

const KINDS = {
  token: { kind: 'BearerToken', command: 'skein token list' },
  certificate: { kind: 'ClientCertificate', command: 'skein certificate list' },
} as const;

function credentialObject(id: string, record: CredentialRecord, nowMs: number) {
  const { type, user, groups, createdAtMs, expiresAtMs, revokedAtMs } = record;
  return {
    kind: KINDS[type].kind,
    apiVersion,
    metadata: { name: id, creationTimestamp: timeText(createdAtMs) },
    status: {
      state: revokedAtMs === undefined ? (expiresAtMs > nowMs ? 'valid' : 'expired') : 'revoked',
      user,
      groups,
      expiresAt: timeText(expiresAtMs),
      revokedAt: timeText(revokedAtMs),
    },
  };
}

export type CredentialObject = BuiltBy<typeof credentialObject>;

/** Handles the verbs `list` and `delete`. */
export const credentialHandler =
  (ports: UserMirrorDependencies, type: CredentialRecord['type']): ExtraResource['handler'] =>
  async ({ verb, name: id, behalf }) => {
    const { store, clock } = ports;
    const { kind, command } = KINDS[type];
    const nowMs = clock.wallMs();
    if (verb === 'list') {
      await store.barrier(CATCH_UP_TIMEOUT_MS);
      const items = credentialsIn(store.view)
        .filter(([, record]) => record.type === type)
        .sort(([, a], [, b]) => a.createdAtMs - b.createdAtMs)
        .map(([one, record]) => credentialObject(one, record, nowMs));
      return reply({ kind: `${kind}List`, apiVersion, metadata: {}, items });
    }
    const revoke = (present: CredentialRecord | undefined): Result<CredentialRecord> =>
      present?.type === type
        ? ok({ ...present, revokedAtMs: present.revokedAtMs ?? nowMs })
        : failed(new SkeinError('not-found', `no ${type} has the id ${id}: see \`${command}\``));
    const written = await changeRecord(store, credentialRecords.at(id), revoke, behalf);
    if (!written.ok) return written;
    const revoked = credentialObject(id, written.value!, nowMs);
    const pendingZones = type === 'certificate' ? await announceUsers(ports) : [];
    return reply({ ...revoked, status: { ...revoked.status, pendingZones } });
  };

export const clientCertificates = (ports: UserMirrorDependencies): ExtraResource => ({
  plural: 'clientcertificates',
  singular: 'clientcertificate',
  kind: 'ClientCertificate',
  description:
    "The client certificates of this zone: those of administrators' kubeconfigs and of signed requests. A delete " +
    'revokes one in all zones, and `status.pendingZones` names the zones that have not learnt of it yet.',
  verbs: ['list', 'delete'],
  handler: credentialHandler(ports, 'certificate'),
});
