// A finding as a card: what is wrong, why, the evidence, what it affects, and what to do.

import type { VNode } from 'preact';
import { useState } from 'preact/hooks';
import type { Remedy, Subject } from '../../../actors/objects/health/finding.ts';
import type { Finding } from '../findings.ts';
import { asSentence } from '../health.ts';
import { idOf } from '../objects.ts';
import { plainText } from '../plain-text.ts';
import { permissionFor } from '../requests.ts';
import { aboutLink, apiPath, applicationLink, WORKLOAD_KINDS } from '../route.ts';
import { HealthMark } from './marks.tsx';
import { Ago, Command, Words } from './parts.tsx';
import { RequestButton, usePermission } from './request-button.tsx';

/** Further cards and consequences are shown on request. */
const CARDS_LIMIT = 5;
/** Further cards show only their title until they are opened. */
const OPEN_LIMIT = 2;
const AFFECTED_LIMIT = 5;
const PHONE = '(max-width: 480px)';

/** Opens the object's YAML editor. Hidden from users who may not change the object. */
export function EditButton({ subject }: { subject: Subject }): VNode | null {
  const path = apiPath(subject.kind, subject.namespace, subject.name);
  const permission = path === undefined ? undefined : permissionFor({ method: 'PATCH', path });
  return usePermission(permission) ? (
    <a class="button" href={`#/object${path}?edit`}>
      Edit {subject.name}
    </a>
  ) : null;
}

interface RemedyProps {
  readonly remedy: Remedy;
  readonly subject: Subject;
  readonly isFirst: boolean;
}

function RemedyItem({ remedy, subject, isFirst }: RemedyProps): VNode {
  const { text, request, edit, command } = remedy;
  const hasLogs =
    command?.startsWith('skein logs ') === true && WORKLOAD_KINDS.includes(subject.kind);
  return (
    <li>
      <p>
        <Words text={asSentence(text)} />
      </p>
      <div class="buttons">
        {request !== undefined && (
          <RequestButton request={request} effect={asSentence(text)} isStrong={isFirst} />
        )}
        {edit !== undefined && <EditButton subject={edit} />}
        {hasLogs && (
          <a class="button" href={`${aboutLink(subject)}?tab=logs`}>
            Show the log
          </a>
        )}
        {command !== undefined && <Command line={plainText(command)} />}
      </div>
    </li>
  );
}

function Affected({ affects }: Pick<Finding, 'affects'>): VNode | null {
  const [isWhole, setWhole] = useState(false);
  const shown = isWhole ? affects : affects.slice(0, AFFECTED_LIMIT);
  return affects.length === 0 ? null : (
    <div class="affected">
      <h4>Also affected</h4>
      <ul>
        {shown.map((one) => {
          // The text names the object, and may go on with a reason.
          const [title = '', ...reason] = plainText(one.text).split(': ');
          return (
            <li key={`${idOf(one)} ${one.text}`}>
              <a href={aboutLink(one)} title={`${one.kind} ${one.name}`}>
                {title}
              </a>
              {reason.length > 0 && <Words text={`: ${reason.join(': ')}`} />}
            </li>
          );
        })}
      </ul>
      {shown.length < affects.length && (
        <button type="button" class="quiet" onClick={() => setWhole(true)}>
          Show all {affects.length}
        </button>
      )}
    </div>
  );
}

const IMPACTS = { outage: 'Outage', degraded: 'Degraded', risk: 'Risk', note: 'Note' } as const;

interface CardProps {
  readonly finding: Finding;
  readonly nowMs: number;
  readonly startsOpen: boolean;
}

function FindingCard({ finding, nowMs, startsOpen }: CardProps): VNode {
  const [wasOpened, setOpened] = useState(false);
  const {
    health,
    subject,
    impact,
    title,
    cause,
    observations = [],
    evidence,
    remedies,
    since,
    silencedBy,
  } = finding;
  const link = aboutLink(subject);
  const isLinked = subject.kind !== 'Doctor' && link !== location.hash.split('?')[0];
  const heading = <h3>{isLinked ? <a href={link}>{plainText(title)}</a> : plainText(title)}</h3>;
  if (!startsOpen && !wasOpened) {
    return (
      <li class={`finding closed ${health}`}>
        <HealthMark of={health} />
        {heading}
        <button
          type="button"
          aria-label={`Details: ${plainText(title)}`}
          onClick={() => setOpened(true)}
        >
          Details
        </button>
      </li>
    );
  }
  return (
    <li class={`finding ${health}`}>
      <HealthMark of={health} isSaid />
      <div>
        {heading}
        <p class="soft separated">
          <span>{IMPACTS[impact]}</span>
          {subject.namespace !== '' && (
            <a href={applicationLink(subject.namespace)}>{subject.namespace}</a>
          )}
          {since !== undefined && (
            <span>
              began <Ago time={since} nowMs={nowMs} />
            </span>
          )}
          {silencedBy === undefined ? (
            finding.isAlerting === true && <a href="#/alerts">alert is firing</a>
          ) : (
            <span>
              silenced: <Words text={silencedBy} />
            </span>
          )}
        </p>
        {cause !== undefined && (
          <p>
            <Words text={asSentence(cause)} />
          </p>
        )}
        {observations.length > 0 && (
          <ul class="observations" aria-label="What differs from before">
            {observations.map((text) => (
              <li key={text}>{plainText(text)}</li>
            ))}
          </ul>
        )}
        {evidence.map(({ label, lines }) => (
          <figure key={label} class="evidence">
            <figcaption>{plainText(label)}</figcaption>
            <pre>{plainText(lines.join('\n'))}</pre>
          </figure>
        ))}
        <Affected affects={finding.affects} />
        {remedies.length > 0 && (
          <ul class="remedies" aria-label="Remedies">
            {remedies.map((remedy, at) => (
              <RemedyItem key={remedy.text} remedy={remedy} subject={subject} isFirst={at === 0} />
            ))}
          </ul>
        )}
      </div>
    </li>
  );
}

export function FindingList({
  findings,
  nowMs,
  isAboveTabs = false,
}: {
  findings: readonly Finding[];
  nowMs: number;
  /** An open card would push them off a phone's first screen. */
  isAboveTabs?: boolean;
}): VNode | null {
  const [isWhole, setWhole] = useState(false);
  const shown = isWhole ? findings : findings.slice(0, CARDS_LIMIT);
  return findings.length === 0 ? null : (
    <>
      <ol class="findings">
        {shown.map((finding, at) => (
          <FindingCard
            key={finding.id}
            finding={finding}
            nowMs={nowMs}
            startsOpen={at < OPEN_LIMIT && !(isAboveTabs && matchMedia(PHONE).matches)}
          />
        ))}
      </ol>
      {shown.length < findings.length && (
        <button type="button" class="more" onClick={() => setWhole(true)}>
          Show all {findings.length}
        </button>
      )}
    </>
  );
}
