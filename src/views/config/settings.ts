import type { SettingName } from '../../contracts/config/settings.ts';

/** What each document controls, for the console and the reference. */
export const settingDescriptions: Readonly<Record<SettingName, string>> = {
  policy: 'Which plans need approval, when changes are frozen, and how much may change.',
  workflow: 'Group wait, required approvals, timeouts, attempts, rate limits and retention.',
  learning: 'How outcomes are weighted and reflected on.',
  autonomy: 'The operating mode and its exceptions.',
  recovery: 'Recovery criteria and verification periods.',
  diagnosis: 'Scope and limits of evidence collection.',
  guardrails: 'Limits on the changes that actions can make.',
  declarations: 'Which workloads are safe to roll back, and which volumes are disposable.',
  probes: 'Limits of service probes, and the probes and request queries that verify plans.',
  guard: 'The command denylist, and rules for your own programs and SQL functions.',
  llm: 'LLM budgets, prices, agent limits and the model tier of each task.',
  prompts: 'The system prompt of each LLM task.',
  knowledge: 'Chunk sizes, search weights and relevance thresholds.',
  drafting: 'When runbooks are drafted, and when a similar one is updated instead.',
  history: 'What the change history records, how often and for how long.',
  masking: 'Your own patterns for values to mask, such as customer numbers.',
  suppression: 'Alert filters, heartbeats and flap detection.',
  triage: 'Category keywords and alerts to ignore.',
};
