// The result of `skein doctor --probe` on one node.

import { z } from 'zod';

export const STEP_TEXT_LIMIT = 1_024;
const text = z.string().max(STEP_TEXT_LIMIT);

const stepSchema = z.object({
  /** `pod`, `dns`, `service`, `pod-to-pod` or `ingress`. */
  name: z.string().max(32),
  /** A warning does not fail the probe: it means that a feature failed which is not in use yet. */
  outcome: z.enum(['passed', 'failed', 'warning', 'skipped']),
  message: text,
  remedy: text.optional(),
});

export const probeResultSchema = z.object({
  node: z.string().max(253),
  /** When the probe ended, by the clock of the probed node. */
  atMs: z.number(),
  steps: z.array(stepSchema).max(16),
});

export type ProbeStep = z.infer<typeof stepSchema>;
export type ProbeResult = z.infer<typeof probeResultSchema>;

export const hasPassed = ({ steps }: ProbeResult): boolean =>
  steps.every(({ outcome }) => outcome !== 'failed');
