// Adapter: an AbortSignal that also fires after a deadline.

/** Aborts when `signal` does, and after `timeoutMs` with a TimeoutError that names the limit. */
export function abortWithin(signal: AbortSignal, timeoutMs: number): AbortSignal {
  const own = new AbortController();
  if (signal.aborted) {
    own.abort(signal.reason);
    return own.signal;
  }
  const passOn = (): void => {
    clearTimeout(timer);
    own.abort(signal.reason);
  };
  // The deadline alone does not keep the process running.
  const timer = setTimeout(() => {
    signal.removeEventListener('abort', passOn);
    own.abort(new DOMException(`not done within ${timeoutMs} ms`, 'TimeoutError'));
  }, timeoutMs).unref();
  signal.addEventListener('abort', passOn, { once: true });
  return own.signal;
}
