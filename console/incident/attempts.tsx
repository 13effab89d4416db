import Box from '@cloudscape-design/components/box';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import { attemptLabels } from '../../src/contracts/incidents/lifecycle.ts';
import type { Episode, Reflection } from '../../src/contracts/learning/episode.ts';
import { listLessons } from '../../src/contracts/learning/format.ts';
import { Status } from '../components/labels.tsx';
import { RouterLink } from '../components/router-link.tsx';
import { Section } from '../components/section.tsx';
import { Time } from '../components/time.tsx';
import { InlineText, Message } from '../components/untrusted-text.tsx';

/** Lists what was tried for an incident, and what was concluded from each attempt. */
export function Attempts({ episodes }: { episodes: readonly Episode[] }): ReactNode {
  return (
    <Section title="Attempts">
      <SpaceBetween size="l">
        {episodes.map((episode, index) => (
          <Attempt key={episode.id} number={index + 1} episode={episode} />
        ))}
      </SpaceBetween>
    </Section>
  );
}

function Attempt({ number, episode }: { number: number; episode: Episode }): ReactNode {
  const { fix, decision, observation, reflection, recurrence } = episode;
  return (
    <SpaceBetween size="xxs">
      <Box variant="h3" fontSize="heading-s">
        <InlineText text={`${number}. ${fix.title}`} maxLength={200} />
      </Box>
      <div>
        <Status label={attemptLabels[episode.outcome]} /> · {decision.replace('_', '-')} · <Time at={episode.at} />
      </div>
      <Box color="text-body-secondary">
        <Message text={observation.message} maxLength={1000} />
      </Box>
      {observation.anomalies.map((warning) => (
        <StatusIndicator key={warning} type="warning">
          <Message text={warning} maxLength={1000} />
        </StatusIndicator>
      ))}
      {recurrence && (
        <StatusIndicator type="warning">
          The problem returned in{' '}
          <RouterLink href={`/incidents/${recurrence.incident}`} variant="primary">
            incident {recurrence.incident}
          </RouterLink>
        </StatusIndicator>
      )}
      {reflection && <ReflectionView reflection={reflection} />}
    </SpaceBetween>
  );
}

function ReflectionView({ reflection }: { reflection: Reflection }): ReactNode {
  const { origin, note } = reflection;
  return (
    <div>
      <Box variant="strong">Reflection</Box> by {origin === 'llm' ? 'rules and an LLM' : 'rules'}
      <ul>
        {[...new Set([...listLessons(reflection), ...(note ? [note] : [])])].map((line) => (
          <li key={line}>
            <Message text={line} maxLength={800} />
          </li>
        ))}
      </ul>
    </div>
  );
}
