// The reason codes of refusals that cross between peers, and the only fallback to the wording of released versions.

/** For each reason: the words by which it is recognised if a peer of 0.3.0 or earlier has sent no code. */
const RELEASED_WORDING = {
  /** A voting zone refuses a takeover, because the old writers may hold a lease. */
  'not-fenced': /may still be running$/,
  /** The refused peer's zone is not in the charter. */
  'not-a-member': /which is (not a zone of this federation|no zone of this charter)/,
  /** Nothing listens at the pod's port. */
  'port-closed': /ECONNREFUSED|declares no port/,
  /** Another zone has refused a user, and the message has the remedy. */
  'zone-refused': /zones allow/,
} as const;

type RefusalReason = keyof typeof RELEASED_WORDING;

/** Released peers recognise our refusals by these words, too. Do not change them. */
export const FROZEN_WORDING = {
  'not-fenced': 'may still be running',
  'not-a-member': 'which is not a zone of this federation',
} as const;

interface Refusal {
  readonly message: string;
  readonly reason?: unknown;
  /** A SkeinError has its reason here. */
  readonly details?: { readonly reason?: unknown };
}

/** A refusal's code decides. Its wording is read only if it has none. */
export function hasReason(refusal: Refusal, reason: RefusalReason): boolean {
  const code = refusal.reason ?? refusal.details?.reason;
  return code === undefined ? RELEASED_WORDING[reason].test(refusal.message) : code === reason;
}

/** The reason as a field of a message, or as the details of an error; empty if there is none. */
export const reasonField = (reason: unknown): { readonly reason?: string } =>
  typeof reason === 'string' ? { reason } : {};
