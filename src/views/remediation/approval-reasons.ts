/** What always needs approval because of the plan. Each text completes "Approval is required because". */
export const planReasons = {
  irreversible: 'a step cannot be undone or may lose data',
  enteredValue: 'a user enters one of the values',
  submitted: 'the plan was submitted through the API',
  llm: 'an LLM wrote the plan',
  opinion: 'an LLM took part in the choice',
  undo: 'the plan undoes an earlier fix',
  revert: 'the plan reverts a change of something that is not declared safe to roll back',
  statedReason: 'the plan reverses a change whose author stated a reason',
  warning: 'the plan is not routine',
};

/** What always needs approval because of earlier attempts. */
export const historyReasons = {
  remembered: 'the values come from an earlier incident',
  llmAdvice: 'an LLM advised on this attempt',
};

/** What always needs approval because of the incident. */
export const incidentReasons = {
  guessedAlert: 'the fields of an alert were guessed',
  assumedResource: 'the resource of the alert was assumed',
  assumedCluster: 'an alert may come from another cluster',
  userSeverity: 'a user set the severity',
  missingSeverity: "the rules depend on the severity, and a user's alert has no severity",
  split: 'a user split the incident, which can lower its severity',
  failedFix: 'an earlier fix for this incident failed or was rejected',
};

/** Everything that needs approval whatever the settings say, as the console and the documentation list it. */
export const alwaysNeedsApproval = Object.values({ ...planReasons, ...historyReasons, ...incidentReasons });

/** Returns the first reason that holds. The type makes the caller check every reason in the table. */
export const findReason = <K extends string>(reasons: Record<K, string>, holds: Record<NoInfer<K>, unknown>) =>
  Object.entries<string>(reasons).find(([key]) => holds[key as K])?.[1];
