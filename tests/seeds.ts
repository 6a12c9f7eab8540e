// All randomness in tests comes from one seed, the same on every day and machine. `npm run test:seeds` draws others.

import { configureGlobal, readConfigureGlobal } from 'fast-check';

const usual = 1;

const asked = Number.parseInt(process.env['SKEIN_SEED'] ?? '', 10);

/** The seed in SKEIN_SEED, if it is set. */
export const askedSeed = Number.isNaN(asked) ? undefined : asked;

// Mocha loads this file before all tests, so properties without a seed of their own have this one.
configureGlobal({ ...readConfigureGlobal(), seed: askedSeed ?? usual });
