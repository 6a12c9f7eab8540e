// The outcome of a webhook call, for metrics.

import type { Operation } from '../admission-request.ts';

export type CallOutcome =
  | { readonly type: 'allowed' }
  /** The webhook refused with this code. */
  | { readonly type: 'denied'; readonly code: number }
  /** The webhook did not respond, or its response was invalid. */
  | { readonly type: 'failed'; readonly code: number; readonly why: string }
  /** The webhook's patch cannot be applied. */
  | { readonly type: 'unusable' };

export interface WebhookCall {
  /** The webhook's unique id. */
  readonly id: string;
  readonly name: string;
  /** Whether the webhook is a mutating one. */
  readonly mayPatch: boolean;
  /** Whether writes pass when the webhook fails (`failurePolicy: Ignore`). */
  readonly isIgnored: boolean;
  readonly operation: Operation;
  readonly seconds: number;
  readonly outcome: CallOutcome;
}
