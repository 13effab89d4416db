/** The measurements of a fix from when any indicator could show a recovery. */
export interface GradedVerification {
  verdict: string;
  reason?: string | undefined;
  followsMitigation?: unknown;
  isRollbackSafe?: unknown;
  settings: { gapFactor: number };
  indicators: { kind: string; evidence?: unknown; pauseSeconds?: unknown }[];
}

/** Converts a stored or an exported verification. */
export function convertVerification(verification: GradedVerification): object {
  const { reason: _r, followsMitigation: _f, isRollbackSafe: _i, ...kept } = verification;
  const { gapFactor: _g, ...settings } = kept.settings;
  const indicators = kept.indicators.map(({ evidence: _e, pauseSeconds: _p, ...indicator }) => ({
    ...indicator,
    // It was not recorded what a metric or an alert is about.
    ...(['requests', 'check'].includes(indicator.kind) && { isWork: true }),
  }));
  return {
    ...kept,
    ...convertVerdict(verification),
    settings,
    indicators,
  };
}

function convertVerdict({ verdict, reason }: GradedVerification): { verdict: string; reason?: string } {
  if (reason === 'other_fault') return { verdict: 'looks_healthy', reason };
  if (verdict === 'better' || verdict === 'no_effect') return { verdict: 'still_failing' };
  if (verdict === 'pending') return { verdict, reason: reason === 'rollout' || reason === 'alert' ? reason : 'window' };
  if (verdict !== 'inconclusive') return { verdict };
  if (reason === 'unreadable' || reason === 'disturbed') return { verdict: 'unverified', reason };
  return { verdict: 'unverified', reason: reason === 'no_symptom' ? 'unmeasured' : 'overdue' };
}
