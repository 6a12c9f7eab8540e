// Runs Kubernetes' conformance suite.
//
//   npm run conformance -- kubernetes [-- --focus=sig-auth --procs=4]      more flags are ginkgo's

import { runSuite } from './suite-run.ts';

process.exitCode = await runSuite(['--label-filter=Conformance', ...process.argv.slice(2)]);
