// A mocha teardown that reports when tests left something running, and exits instead of hanging.

const GRACE_MS = 30_000;

export function mochaGlobalTeardown(): void {
  const timer = setTimeout(() => {
    const resources = process.getActiveResourcesInfo().join(', ');
    process.stderr.write(`still active ${GRACE_MS / 1_000} s after the last test: ${resources}\n`);
    // Mocha sets the exit code from its failure count on exit. This handler runs later and marks the run as failed.
    process.once('exit', () => (process.exitCode = 1));
    process.exit();
  }, GRACE_MS);
  timer.unref();
}
