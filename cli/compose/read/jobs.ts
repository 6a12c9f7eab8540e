// The top-level `jobs` of the Compose Specification. Once they are validated, a job is a service with `triggers`.

import type { YamlNode } from '../../../runtime/index.ts';
import type { ComposeModel } from '../project.ts';
import type { Diagnostics } from './diagnostics.ts';
import { child, entriesOf, mapOf, withEntry, withoutEntry } from './tree.ts';

/** Moves the jobs among the services. */
export function foldJobs(root: YamlNode, diagnostics: Diagnostics): YamlNode {
  const services = child(root, 'services')!;
  const jobs = child(root, 'jobs');
  for (const [name, job] of entriesOf(jobs)) {
    if (child(services, name))
      diagnostics.error(job.at, `"${name}" is both a service and a job. Rename one of them.`);
    const triggers = child(job, 'triggers')!;
    if (!child(triggers, 'manual') && !child(triggers, 'schedule'))
      diagnostics.error(
        triggers.at,
        `job "${name}" has no trigger. Add "schedule", or "manual: true".`,
      );
  }
  for (const [name, service] of entriesOf(services)) {
    for (const [other, { at }] of entriesOf(child(service, 'depends_on'))) {
      if (child(jobs, other))
        diagnostics.error(
          at,
          `service "${name}" depends on the job "${other}". Make "${other}" a service, or remove the dependency.`,
        );
    }
  }
  const all = mapOf(services, [...entriesOf(services), ...entriesOf(jobs)]);
  return withEntry(withoutEntry(root, 'jobs'), 'services', all);
}

/** The model as the user has written it, with the jobs under their own key. */
export function unfoldJobs(model: ComposeModel): ComposeModel {
  const all = Object.entries(model.services);
  const jobs = all.filter(([, { triggers }]) => triggers !== undefined);
  const services = Object.fromEntries(all.filter(([, { triggers }]) => triggers === undefined));
  return jobs.length === 0 ? model : { ...model, services, jobs: Object.fromEntries(jobs) };
}
