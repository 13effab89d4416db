/** The rules that make up the three properties of verification, each with the property that it belongs to. */
export const rules = {
  'false-recovery': 'safety',
  'early-recovery': 'safety',
  'right-fix-undone': 'safety',
  'better-state-undone': 'safety',
  'recovery-missed': 'liveness',
  'harm-missed': 'liveness',
  'effect-misjudged': 'liveness',
  'no-verdict': 'liveness',
  'depends-on-phase': 'stability',
  'depends-on-read': 'stability',
} as const;
export type Rule = keyof typeof rules;
