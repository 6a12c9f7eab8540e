// Runs a seeded storm for a test, which fails with the storm's report.

import { equal } from 'node:assert/strict';
import { formatLines, formatReport } from './report.ts';
import { runScenario, type Report, type ScenarioOptions } from './scenario.ts';

/** The last lines of the log that a failing seed shows. */
const SHOWN_LINES = 40;

export async function weather(options: ScenarioOptions): Promise<Report> {
  const report = await runScenario(options);
  const lines = formatLines(report.lines.slice(-SHOWN_LINES));
  equal(report.wrongs.length, 0, `\n${lines}\n${formatReport(report)}`);
  return report;
}
