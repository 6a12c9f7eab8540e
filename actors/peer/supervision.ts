// The restart policy for the actors of a peer.

/** A failed part is restarted at most five times a minute. After that, the whole peer ends. */
export const supervision = {
  directive: 'restart',
  maxRestarts: 5,
  withinMs: 60_000,
  backoffMs: 200,
} as const;
