import Box from '@cloudscape-design/components/box';
import ColumnLayout from '@cloudscape-design/components/column-layout';
import ProgressBar from '@cloudscape-design/components/progress-bar';
import SpaceBetween from '@cloudscape-design/components/space-between';
import StatusIndicator from '@cloudscape-design/components/status-indicator';
import type { ReactNode } from 'react';
import type { LlmCallList } from '../../src/contracts/api/llm.ts';
import { countBudgetTokens, type LlmCall, type LlmTotals } from '../../src/contracts/llm/call.ts';
import { formatCost, formatUsd } from '../../src/views/llm/cost.ts';
import { useLlmCalls } from '../api/llm.ts';
import { listItems } from '../api/queries.ts';
import { usePollIntervalMs } from '../app/event-stream-provider.tsx';
import { useSiteConfig } from '../app/session.ts';
import { EmptyState, LazyDetails, LoadMore, QueryContent, Section } from '../components/section.tsx';
import { InlineText, Message, TextBlock } from '../components/untrusted-text.tsx';
import { formatCount, formatTimestamp } from '../view-models/format.ts';

const icons = { pending: 'pending', succeeded: 'success', failed: 'error' } as const;

/** Shows how much of a budget's cost limit and token limit is used. */
export function BudgetBars({ used, limit }: { used: LlmTotals; limit: LlmCallList['budget']['perDay'] }): ReactNode {
  const tokens = countBudgetTokens(used);
  const toPercent = (value: number, max: number) => (max === 0 ? 100 : Math.round((100 * value) / max));
  return (
    <ColumnLayout columns={2}>
      <ProgressBar
        variant="key-value"
        label="Cost budget"
        value={toPercent(used.costUsd, limit.usd)}
        additionalInfo={`${formatUsd(used.costUsd)} of ${formatUsd(limit.usd)}${used.unpricedTokens > 0 ? ', excluding models that have no price' : ''}`}
      />
      <ProgressBar
        variant="key-value"
        label="Token budget"
        value={toPercent(tokens, limit.tokens)}
        additionalInfo={`${formatCount(tokens)} of ${formatCount(limit.tokens)}`}
      />
    </ColumnLayout>
  );
}

/** Lists an incident's LLM calls with their redacted prompts, tokens and cost. */
export function LlmCalls({ incident, isInvestigating }: { incident: string; isInvestigating: boolean }): ReactNode {
  const { llm } = useSiteConfig();
  const pollIntervalMs = usePollIntervalMs();
  const query = useLlmCalls(incident, isInvestigating ? 4000 : pollIntervalMs);
  const calls = listItems(query.data);
  if (!llm && calls.length === 0) return null;
  return (
    <Section title="LLM calls" description="What was sent to the model, with secrets redacted, and what it replied.">
      <QueryContent query={query} label="LLM calls">
        {({ pages: [first] }) =>
          first === undefined || calls.length === 0 ? (
            <EmptyState title="No calls for this incident" />
          ) : (
            <SpaceBetween size="l">
              <BudgetBars used={first.usage.total} limit={first.budget.perIncident} />
              <ol className="mg-evidence mg-spaced" aria-label="LLM calls">
                {calls.map((call) => (
                  <CallItem key={call.seq} call={call} />
                ))}
              </ol>
            </SpaceBetween>
          )
        }
      </QueryContent>
      <LoadMore query={query} />
    </Section>
  );
}

function CallItem({ call }: { call: LlmCall }): ReactNode {
  const facts = [
    `${call.model} (${call.tier})`,
    `${call.estimated ? 'at most ' : ''}${formatCount(call.inputTokens)} input${call.cachedTokens ? ` (${formatCount(call.cachedTokens)} cached)` : ''} and ${formatCount(call.outputTokens)} output tokens`,
    formatCost(call),
    call.durationSeconds !== undefined && `${call.durationSeconds.toFixed(1)} s`,
    call.retries > 0 && `${call.retries + 1} attempts`,
    formatTimestamp(call.at),
  ];
  return (
    <li>
      <span className="mg-metadata">
        <Box variant="strong">
          {call.seq}. {call.task}
        </Box>
        <StatusIndicator type={icons[call.status]}>{call.status}</StatusIndicator>
      </span>
      <Box color="text-body-secondary">
        <InlineText text={facts.filter(Boolean).join(' · ')} />
      </Box>
      {call.failure && <Message text={`${call.failure.message}. ${call.failure.hint}`} maxLength={1000} />}
      <LazyDetails title="Prompt and reply">{() => <Transcript call={call} />}</LazyDetails>
    </li>
  );
}

function Transcript({ call }: { call: LlmCall }): ReactNode {
  const parts = [
    ...(call.system === '' ? [] : [{ label: 'System prompt', text: call.system }]),
    ...call.messages.map(({ role, text }, index) => ({ label: `Message ${index + 1} (${role})`, text })),
    ...(call.reply === undefined ? [] : [{ label: 'Reply', text: call.reply }]),
  ];
  return (
    <SpaceBetween size="xs">
      {parts.map(({ label, text }) => (
        <div key={label}>
          <Box variant="awsui-key-label">{label}</Box>
          <TextBlock text={indentJson(text)} label={`${label} of call ${call.seq}`} />
        </div>
      ))}
    </SpaceBetween>
  );
}

/** Indents text that is JSON, and returns other text unchanged. */
function indentJson(text: string): string {
  try {
    return JSON.stringify(JSON.parse(text), null, 2);
  } catch {
    return text;
  }
}
