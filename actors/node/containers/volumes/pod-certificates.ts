// Obtains a pod's certificates from their signers, and renews them at the time that the signers specify.
//
//   a new key --> PodCertificateRequest --issued--> key and chain --beginRefreshAt--> a new key …
//
// Keys are in this process and in the pod's volume, and nowhere else. So a peer that starts again asks again.

import { failedWith, ok, randomUuid } from '../../../../runtime/index.ts';
import type { Clock, Random, Result } from '../../../../runtime/index.ts';
import type { KeyType } from '../../../kinds/certificates/certificate-kinds.ts';
import { answerOf } from '../../../kinds/certificates/pod-certificate-answer.ts';
import { DEFAULT_LIFETIME_SECONDS } from '../../../kinds/certificates/signer-rules.ts';
import type { ObjectTypes, Stored } from '../../../kinds/kinds.ts';
import { controllerReference } from '../../../kinds/meta/owner-reference.ts';
import { prepareCreate } from '../../../kinds/write-preparation.ts';
import type { ObjectView, ObjectWrite } from '../../../objects/objects.ts';
import type { CertificateSpec } from './volume-file.ts';

const KIND = 'PodCertificateRequest';
/** Responses arrive by watch. This poll covers a request that was lost. */
const POLL_INTERVAL_MS = 60_000;
/** A signer that has refused is asked again after this time. */
const DENIAL_RETRY_MS = 10 * 60_000;

export interface PodKey {
  /** PKCS #8, as PEM. */
  readonly key: string;
  /** A PKCS #10 request that contains only the public key: DER, in base64. */
  readonly request: string;
}

/** The port by which a node asks for certificates. */
export interface Signers {
  readonly createKey: (type: KeyType) => Promise<PodKey>;
  readonly write: (write: ObjectWrite) => Promise<Result<unknown>>;
}

export interface PodCertificatesOptions {
  /** Absent if this peer cannot generate keys for pod certificates. */
  readonly signers?: Signers;
  readonly objects: Pick<ObjectView, 'get'>;
  readonly nodeName: string;
  readonly clock: Pick<Clock, 'wallMs'>;
  readonly random: Random;
}

/** A private key and its certificate chain, both as PEM. */
export interface Credentials {
  readonly key: string;
  readonly chain: string;
}

/** The certificates of one pod. Calls must not overlap. */
export interface PodCertificates {
  /**
   * The newest valid credentials; requests new credentials when renewal is due. Errors: unavailable (not issued yet),
   * forbidden (the signer has refused), not-found, unsupported, and errors of writing to the store.
   */
  readonly credentialsFor: (
    pod: Stored<'Pod'>,
    spec: CertificateSpec,
  ) => Promise<Result<Credentials>>;
  /** When to call again; undefined without certificates. */
  readonly renewAtMs: () => number | undefined;
}

interface Issued extends Credentials {
  readonly renewAtMs: number;
  readonly endsAtMs: number;
}

interface Held {
  issued?: Issued;
  asked?: (PodKey & { readonly atMs: number }) | undefined;
}

export function createPodCertificates(options: PodCertificatesOptions): PodCertificates {
  const { clock } = options;
  const held = new Map<string, Held>();
  return {
    credentialsFor: async (pod, spec) => {
      const one = held.getOrInsert(spec.request, {});
      const { issued } = one;
      if (issued !== undefined && issued.renewAtMs > clock.wallMs()) return ok(issued);
      const next = await obtain(options, pod, spec, one);
      if (!next.ok) return (issued?.endsAtMs ?? 0) > clock.wallMs() ? ok(issued!) : next;
      one.issued = next.value;
      one.asked = undefined;
      return next;
    },
    renewAtMs: () => {
      const nowMs = clock.wallMs();
      const times = [...held.values()].map(({ issued, asked }) =>
        asked === undefined && issued !== undefined ? issued.renewAtMs : nowMs + POLL_INTERVAL_MS,
      );
      return times.length === 0 ? undefined : Math.min(...times);
    },
  };
}

/** Takes the next step towards a new certificate, and returns an error until the certificate is issued. */
async function obtain(
  options: PodCertificatesOptions,
  pod: Stored<'Pod'>,
  spec: CertificateSpec,
  one: Held,
): Promise<Result<Issued>> {
  const { signers, objects, clock } = options;
  const { signerName, keyType } = spec.source;
  if (signers === undefined)
    return failedWith('unsupported', 'this peer cannot create keys for pod certificates');
  one.asked ??= { ...(await signers.createKey(keyType)), atMs: clock.wallMs() };
  const { key, request: stub, atMs } = one.asked;
  const request = objects.get(KIND, pod.metadata.namespace, spec.request);
  const about = `${KIND} "${spec.request}"`;
  const isCurrent = request?.spec?.stubPKCS10Request === stub;
  const outcome = isCurrent ? answerOf(request) : undefined;
  if (outcome?.type === 'Issued') {
    const { certificateChain = '', beginRefreshAt = '', notAfter = '' } = request!.status!;
    // Enforces a minimum delay, so that a signer whose clock is behind is not asked in a tight loop.
    const renewAtMs = Math.max(Date.parse(beginRefreshAt), clock.wallMs() + POLL_INTERVAL_MS);
    return ok({ key, chain: certificateChain, renewAtMs, endsAtMs: Date.parse(notAfter) });
  }
  if (outcome !== undefined) {
    if (clock.wallMs() < atMs + DENIAL_RETRY_MS) {
      const why = `${outcome.type}, ${outcome.reason}: ${outcome.message}`;
      return failedWith('forbidden', `signer "${signerName}" has answered ${about} with ${why}`);
    }
    one.asked = undefined;
    return obtain(options, pod, spec, one);
  }
  if (!isCurrent) {
    // Each projection source has one PodCertificateRequest, so requests do not pile up. The last request is deleted
    // with its pod.
    const gone = request && (await signers.write({ type: 'delete', kind: KIND, object: request }));
    if (gone?.ok === false) return gone;
    const object = requestFor(options, pod, spec, stub);
    if (!object.ok) return object;
    const made = await signers.write({ type: 'create', kind: KIND, object: object.value });
    if (!made.ok) return made;
  }
  return failedWith('unavailable', `signer "${signerName}" has not answered ${about} yet`);
}

function requestFor(
  { objects, nodeName, clock, random }: PodCertificatesOptions,
  pod: Stored<'Pod'>,
  { request: name, source }: CertificateSpec,
  stubPKCS10Request: string,
): Result<ObjectTypes['PodCertificateRequest']> {
  const { namespace, name: podName, uid: podUID } = pod.metadata;
  const { serviceAccountName = 'default' } = pod.spec ?? {};
  const account = objects.get('ServiceAccount', namespace, serviceAccountName);
  if (account === undefined) {
    return failedWith('not-found', `serviceaccounts "${serviceAccountName}" not found`);
  }
  const spec = {
    signerName: source.signerName,
    podName,
    podUID,
    serviceAccountName,
    serviceAccountUID: account.metadata.uid,
    nodeName,
    nodeUID: objects.get('Node', '', nodeName)?.metadata.uid ?? '',
    maxExpirationSeconds: source.maxExpirationSeconds ?? DEFAULT_LIFETIME_SECONDS,
    unverifiedUserAnnotations: source.userAnnotations ?? {},
    stubPKCS10Request,
  };
  const metadata = { name, namespace, ownerReferences: [controllerReference('Pod', pod)] };
  const creation = { nowMs: clock.wallMs(), uid: randomUuid(random) };
  const prepared = prepareCreate(KIND, { metadata, spec }, creation);
  return prepared.ok ? ok(prepared.object) : failedWith('invalid', prepared.message);
}
