// Removes this machine's proxy and trust variables during a suite, since they would hide faults of the HTTP client.

import { PROXY_VARIABLES } from '../runtime/index.ts';

const NAMES = [...PROXY_VARIABLES, 'NODE_EXTRA_CA_CERTS', 'SSL_CERT_FILE', 'SSL_CERT_DIR'];

/** Call this in a `describe`. Its tests may set these variables. */
export function withCleanEnvironment(): void {
  const saved = Object.entries(process.env).filter(([name]) => NAMES.includes(name));
  const clear = (): void => NAMES.forEach((name) => delete process.env[name]);
  beforeEach(clear);
  afterEach(() => {
    clear();
    Object.assign(process.env, Object.fromEntries(saved));
  });
}
