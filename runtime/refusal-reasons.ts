// The reason codes of refusals that cross between peers.

type RefusalReason =
  /** A voting zone refuses a takeover, because the old writers may hold a lease. */
  | 'not-fenced'
  /** The refused peer's zone is not in the charter. */
  | 'not-a-member'
  /** Nothing listens at the pod's port. */
  | 'port-closed';

interface Refusal {
  readonly reason?: unknown;
  /** A SkeinError has its reason here. */
  readonly details?: { readonly reason?: unknown };
}

export const hasReason = (refusal: Refusal, reason: RefusalReason): boolean =>
  (refusal.reason ?? refusal.details?.reason) === reason;

/** The reason as a field of a message, or as the details of an error; empty if there is none. */
export const reasonField = (reason: unknown): { readonly reason?: string } =>
  typeof reason === 'string' ? { reason } : {};
