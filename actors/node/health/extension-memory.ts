// This peer's recent observations of users' extension servers: webhook failures, and certificate expiry dates.

import { z } from 'zod';
import type { Clock } from '../../../runtime/index.ts';
import type { WebhookCall } from '../../admission/webhooks/webhook-call.ts';
import type { ConverterListener } from '../../objects/conversion/conversion.ts';
import type { CertificateObserver } from '../../objects/routing/services/certificate-validity.ts';

/** A webhook that has not failed for this time is forgotten. */
const FAILURE_TTL_MS = 10 * 60_000;
/** How many webhooks are remembered and reported. Beyond that, the least recently seen webhook is forgotten. */
const WEBHOOKS_LIMIT = 64;
const CERTIFICATES_LIMIT = 256;
/** A certificate seen longer ago than this may have been renewed since. */
const CERTIFICATE_TTL_MS = 24 * 60 * 60_000;
const WHY_LENGTH = 512;

const count = z.number().int().nonnegative();

export const extensionSchema = z.object({
  webhooks: z
    .array(
      z.object({
        /**
         * For an admission webhook, the kind and name of its configuration and its own name; otherwise as
         * `converterId`.
         */
        id: z.string().max(1_024),
        /** The first failure, by the wall clock. */
        sinceMs: z.number(),
        refused: count,
        /** Requests that were admitted although the webhook failed. */
        passed: count,
        /** The last failure. */
        why: z.string().max(WHY_LENGTH),
        /** Whether the webhook has answered since its last failure. */
        answersAgain: z.boolean(),
      }),
    )
    .max(WEBHOOKS_LIMIT),
  certificates: z
    .array(
      z.object({
        /** `HOST:PORT` */
        server: z.string().max(512),
        /** The validity period; absent if the certificate has already expired. */
        life: z.object({ fromMs: z.number(), untilMs: z.number() }).optional(),
      }),
    )
    .max(CERTIFICATES_LIMIT),
});

export type ExtensionReport = z.infer<typeof extensionSchema>;
type WebhookFailure = ExtensionReport['webhooks'][number];
type Certificate = ExtensionReport['certificates'][number];

export interface ExtensionMemory {
  readonly onCall: (call: WebhookCall) => void;
  readonly onConversion: ConverterListener;
  readonly sawCertificate: CertificateObserver;
  /** Undefined if there is nothing to report. */
  readonly report: () => ExtensionReport | undefined;
}

export const converterId = (definition: string): string => `converter ${definition}`;

/** Makes the entry the newest, and forgets the oldest if there are too many. */
function keep<T>(known: Map<string, T>, key: string, value: T, limit: number): void {
  known.delete(key);
  known.set(key, value);
  if (known.size > limit) known.delete(known.keys().next().value!);
}

export function createExtensionMemory(clock: Clock): ExtensionMemory {
  const failures = new Map<string, WebhookFailure & { readonly lastMs: number }>();
  const certificates = new Map<string, Certificate & { readonly seenMs: number }>();
  const recent = (id: string) => {
    const known = failures.get(id);
    return known === undefined || clock.monotonicMs() - known.lastMs > FAILURE_TTL_MS
      ? undefined
      : known;
  };

  const answered = (id: string, failure: string | undefined, isIgnored: boolean): void => {
    const known = recent(id);
    if (failure === undefined) {
      if (known !== undefined) failures.set(id, { ...known, answersAgain: true });
      return;
    }
    const { sinceMs = clock.wallMs(), refused = 0, passed = 0 } = known ?? {};
    const counts = isIgnored ? { refused, passed: passed + 1 } : { refused: refused + 1, passed };
    const why = failure.slice(0, WHY_LENGTH);
    const lastMs = clock.monotonicMs();
    const entry = { id, sinceMs, ...counts, why, answersAgain: false, lastMs };
    keep(failures, id, entry, WEBHOOKS_LIMIT);
  };

  const sawCertificate: CertificateObserver = (server, validity) => {
    const seen = {
      server,
      ...(validity !== undefined && { life: validity }),
      seenMs: clock.monotonicMs(),
    };
    keep(certificates, server, seen, CERTIFICATES_LIMIT);
  };

  const report = (): ExtensionReport | undefined => {
    const sinceMs = clock.monotonicMs() - CERTIFICATE_TTL_MS;
    const summary = {
      webhooks: [...failures.keys()].flatMap((id) => {
        const known = recent(id);
        if (known === undefined) return [];
        const { lastMs: _, ...entry } = known;
        return [entry];
      }),
      certificates: [...certificates.values()]
        .filter(({ seenMs }) => seenMs >= sinceMs)
        .map(({ server, life: validity }) =>
          validity === undefined ? { server } : { server, life: validity },
        ),
    };
    return summary.webhooks.length + summary.certificates.length === 0 ? undefined : summary;
  };

  return {
    onCall: ({ id, isIgnored, outcome }) =>
      answered(id, outcome.type === 'failed' ? outcome.why : undefined, isIgnored),
    onConversion: (definition, failure) => answered(converterId(definition), failure, false),
    sawCertificate,
    report,
  };
}
