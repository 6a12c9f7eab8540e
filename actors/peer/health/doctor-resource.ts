// The doctor as an API resource: the peer that is asked examines all others.

import { ok } from '../../../runtime/index.ts';
import { diagnose } from '../../node/health/diagnosis.ts';
import { examine } from '../../node/health/examination.ts';
import type { ExaminationDependencies } from '../../node/health/examination.ts';
import type { ExtraResource } from '../../api/extra-resources.ts';

/** Any name is accepted. The answer is always a new diagnosis of the whole cluster. */
export const diagnoses = (deps: ExaminationDependencies): ExtraResource => ({
  plural: 'diagnoses',
  singular: 'diagnosis',
  kind: 'Diagnosis',
  description:
    'Checks all peers and responds with the findings of `skein doctor`. Any name is accepted.',
  verbs: ['get'],
  handler: async ({ name }) =>
    ok({
      body: {
        kind: 'Diagnosis',
        apiVersion: 'skein.dev/v1',
        metadata: { name },
        status: diagnose(await examine(deps)),
      },
    }),
});
