// The duty that signs approved CertificateSigningRequests, with the authority of this peer or of another.
//
//   approved --signed--> status.certificate          no peer with the authority is available --> retry until one is

import { ok, type Actor, type Context, type Result } from '../../../../runtime/index.ts';
import type { CertificateSigningRequest } from 'kubernetes-types/certificates/v1.d.ts';
import type { DutyDefinition, DutyLock } from '../../duties/duty.ts';
import { WORK_SUPERVISION, lockCompare, workName } from '../../duties/duty.ts';
import { noteWrites } from '../../duties/event-notes.ts';
import { timestamp } from '../../../kinds/meta/meta.ts';
import type { Objects } from '../../../objects/objects.ts';
import type { Stored } from '../../../kinds/kinds.ts';
import type { ClientSubject } from '../x509-authority.ts';
import { subjectProblem, verdictOn } from './request-decision.ts';

const NAME = 'certificate-signer';
/** How many requests are signed at once. */
const CONCURRENCY_LIMIT = 8;
/** If signing or writing failed, it is tried again after this time. */
const RETRY_MS = 5_000;

export interface CertificateSigner {
  /** The subject of a PKCS#10 request (PEM). Errors: invalid. */
  readonly subjectOf: (request: string) => Promise<Result<ClientSubject>>;
  /** Returns a certificate (PEM). Errors: unavailable, invalid. */
  readonly signClient: (
    request: string,
    subject: ClientSubject,
    lifetimeMs: number | undefined,
  ) => Promise<Result<string>>;
}

interface SigningArguments {
  readonly objects: Objects;
  readonly signer: CertificateSigner;
  readonly lock: DutyLock;
}

type Request = Stored<'CertificateSigningRequest'>;

type SigningMessage =
  | { readonly type: 'reconcile' }
  | { readonly type: 'done'; readonly name: string; readonly outcome: Result<unknown> };

interface SigningState extends SigningArguments {
  readonly underWay: Set<string>;
  readonly stop: () => void;
}

type SigningContext = Context<SigningMessage>;

const nameOf = ({ metadata }: Stored<'CertificateSigningRequest'>): string => metadata.name;

type Status = NonNullable<CertificateSigningRequest['status']>;

/** Returns the request's new status. It fails only with errors after which a retry makes sense. */
async function answerTo(
  request: Request,
  signer: CertificateSigner,
  now: string,
): Promise<Result<Status | undefined>> {
  const failure = (reason: string, message: string): Result<Status> => {
    const times = { lastUpdateTime: now, lastTransitionTime: now };
    const condition = { type: 'Failed', status: 'True', reason, message, ...times } as const;
    const conditions = [...(request.status?.conditions ?? []), condition];
    return { ok: true, value: { ...request.status, conditions } };
  };
  const verdict = verdictOn(request);
  if (verdict.type === 'leave') return { ok: true, value: undefined };
  if (verdict.type === 'fail') return failure(verdict.reason, verdict.message);
  const subject = await signer.subjectOf(verdict.request);
  if (!subject.ok) return failure('SignerValidationFailed', subject.error.message);
  const problem = subjectProblem(subject.value);
  if (problem !== undefined) return failure('SignerValidationFailed', problem);
  const signed = await signer.signClient(verdict.request, subject.value, verdict.lifeMs);
  if (signed.ok) {
    const certificate = Buffer.from(signed.value).toString('base64');
    return { ok: true, value: { ...request.status, certificate } };
  }
  const { code, message } = signed.error;
  return code === 'invalid' ? failure('SignerValidationFailed', message) : signed;
}

function settle(state: SigningState, request: Request, ctx: SigningContext): void {
  const { objects, signer, lock } = state;
  const name = nameOf(request);
  state.underWay.add(name);
  const moment = { nowMs: ctx.clock.wallMs(), random: ctx.random };
  const write = async (): Promise<Result<unknown>> => {
    const result = await answerTo(request, signer, timestamp(moment.nowMs));
    const also = { compare: [lockCompare(lock)], success: [] };
    const behalf = { type: 'duty', duty: NAME } as const;
    if (result.ok) {
      if (result.value === undefined) return result;
      const object = { ...request, status: result.value };
      const update = { type: 'update', kind: 'CertificateSigningRequest', object } as const;
      return objects.write([update], also, behalf);
    }
    const about = { kind: 'CertificateSigningRequest', about: request } as const;
    const message = `cannot sign the request yet; retrying: ${result.error.message}`;
    const note = { ...about, type: 'Warning', reason: 'SignerUnavailable', message } as const;
    const eventWrites = noteWrites(objects.view, [note], NAME, moment);
    if (eventWrites.length > 0) await objects.write(eventWrites, also, behalf);
    return result;
  };
  ctx.run(write, (outcome) => ({ type: 'done', name, outcome }));
}

function signPending(state: SigningState, ctx: SigningContext): SigningState {
  for (const request of state.objects.view.list('CertificateSigningRequest')) {
    if (state.underWay.size >= CONCURRENCY_LIMIT) break;
    const isDue = verdictOn(request).type !== 'leave' && !state.underWay.has(nameOf(request));
    if (isDue) settle(state, request, ctx);
  }
  return state;
}

const signingActor: Actor<SigningMessage, SigningState, SigningArguments> = {
  start: (args, ctx) => {
    const wake = (): void => ctx.self.tell({ type: 'reconcile' });
    const stop = args.objects.view.watch(['CertificateSigningRequest'], wake);
    wake();
    return { ...args, underWay: new Set(), stop };
  },
  receive: (state, message, ctx) => {
    if (message.type === 'reconcile') return signPending(state, ctx);
    const { outcome } = message;
    if (outcome.ok) {
      state.underWay.delete(message.name);
      return signPending(state, ctx);
    }
    const { code, message: why } = outcome.error;
    ctx.log.warn('failed to sign a certificate; retrying', { request: message.name, code, why });
    // The request stays in the list during the pause, so that it is not tried sooner.
    const rested = ok(undefined);
    ctx.after(`again ${message.name}`, RETRY_MS, { ...message, outcome: rested });
    return state;
  },
  stopped: ({ stop }) => stop(),
};

/** The signing duty. A zone without the cluster's authority has none. */
export const signingDuty = (objects: Objects, signer: CertificateSigner): DutyDefinition => ({
  name: NAME,
  writes: { CertificateSigningRequest: ['update-status'] },
  spawn: (spawn, lock) =>
    spawn(workName(NAME, lock), signingActor, { objects, signer, lock }, WORK_SUPERVISION),
});
