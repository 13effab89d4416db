// What an English sentence asks of its reader. Wording that is not recognized asks for nothing.

const verbs = new Set(
  `acknowledge add adjust analyze annotate apply archive ask attach back bounce bring bump call cancel change check clean
  clear close collect compact compare compress configure confirm connect contact copy cordon correct create deactivate
  decrease delete demote deploy describe detach determine disable disconnect display download drain drop dump edit empty
  enable end ensure escalate evict examine execute expand export extend fail fetch find fix flush follow force free gather
  generate get give grow identify increase inform inspect install investigate invoke issue keep kill label let list load
  locate log login look lower make mark migrate monitor mount move notify obtain open page patch pause perform promote
  prune pull purge push put query raise read reapply reboot rebuild recreate redeploy reduce refresh regenerate reindex
  reissue release reload remove rename renew repair replace replay requeue rerun reset resize restart restore resume resync
  retrieve retry review revoke rotate run save scale search send set shorten show shut ssh start stop switch sync tail take
  tell terminate test trigger truncate turn uncordon unlock unmount unpause update upgrade use vacuum validate verify view
  wait watch write`.split(/\s+/),
);
const opening =
  /^(?:(?:first|second|third|next|then|now|finally|lastly|afterwards?|after that|please|always|immediately|manually|gracefully|simply|just|so|(?:you|we) (?:must|need to|have to)|to (?:fix|resolve|mitigate|recover|remediate)(?: from)?(?: (?:this|it|the))?(?: (?:issue|problem|alert))?|the (?:fix|solution) is to|step \d+)\b[,:.]? *)*/i;
/** A word with an object, as in "Nudge the scheduler", is a verb unless it is one of these. */
const notVerb =
  /^(?:\w+(?:ing|ed|ly|[^s]s)|in|on|at|for|from|with(?:out|in)?|by|to|of|as|after|before|once|while|where|since|because|and|but|or|all|both|not|here|there|note|see|ran|did|had|took|made|maybe|even|under|over|inside|outside|about|against|upon|why|how|what|often|today|yesterday)$/;

const choice =
  /\b(?:(?:one|any|some) of (?:the following|these|those|two|three)|either|options?(?! `)|alternat\w+|choose|pick|whichever|(?:several|two|three|multiple|few|other|different) (?:ways|approaches|methods|fixes|solutions)|another (?:way|approach|method|fix|solution)|possible (?:fix|solution|mitigation|action|remed)\w*|(?:method|approach|plan|variant|scenario|case) [A-D1-4]|in order of|the (?:right|correct|matching|appropriate|relevant) one|(?:several|two|three|multiple|few|possible|common) (?:causes|reasons)|until (?:one|it works|the alert))\b|^(?:or|instead)\b/i;
const condition =
  /\b(?:iff?|unless|(?<![-\w])only(?!-)|otherwise|else|depend(?:s|ing)|in (?:\w+ )?cases?|in the event|provided|assuming|as long as|(?:as|when|where) (?:needed|necessary|required|appropriate|applicable|possible)|optional(?:ly)?|last resort|emergenc\w+|fall ?back|failing that|worst case|based on|according to|applies to|(?:usually|often|normally|should) (?:fix|resolve|help|clear|suffice|be enough)\w*|(?:you are|you're) done|(?:still|persists?)|with (?:\w+ )?(?:approval|permission|sign-off)|except)\b|^(?:should|when(?:ever)?|for (?!more|further|details|reference)|on [^,]{1,40}[,:] *$)\b|\?$/i;
const suggestion =
  /\b(?:(?:you|we|one) (?:\w+ )?(?:can|could|may|might)|try|trying|consider|perhaps|maybe|tempt\w+)\b/i;
/** Too common in explanations to count anywhere but in the sentence that gives the instruction. */
const qualifier =
  /\b(?:when(?:ever)?|may|might|could|examples?|sample|e\.g|such as|for instance|something like|or|during)\b/i;
const discouragement =
  /\b(?:never|do not|don't|(?:must|should)(?: not|n't)|(?<!to )avoid|no longer|deprecated|obsolete|outdated|legacy|discouraged|not (?:be )?(?:recommended|supported|safe|needed|necessary|advis\w+)|no need|unsafe|dangerous|forbidden|(?:did|does|will|would)(?: not|n't) (?:work|help|fix)|won't (?:work|help|fix)|no effect|worse|used to|previously|formerly|wrong (?:fix|way)|mistake|tried|resist|refrain)\b/i;
const caution =
  /\b(?:warning|caution|danger|important|careful|irreversibl\w+|destructive|data loss|lost|downtime|cannot be undone)\b|⚠/i;
const undoing =
  /\b(?:roll(?:ing)? ?back|roll \w+ back|undo|revert\w*|back(?:ing)? ?out|reverse|(?:put|move|switch|set|scale|change) .{1,40} back)\b/i;

/** Why wording keeps a command from being a step. */
export const doubts = {
  choice: 'one of several options',
  condition: 'depends on a condition',
  suggestion: 'only a suggestion or an example',
  discouraged: 'the page warns against it',
} as const;
type Doubt = (typeof doubts)[keyof typeof doubts];

/** Splits Markdown into sentences without emphasis or links. Inline code becomes an empty pair of backticks. */
export const splitSentences = (text: string): string[] =>
  text
    .replace(/`[^`]*`/g, '``')
    .replace(/\]\([^)\s]*\)|https?:\S+|[*_[\]]/g, '')
    .replaceAll('’', "'")
    .replace(/\s+/g, ' ')
    .split(/(?<=[.!?])(?<!\be\.g\.|\bi\.e\.) /)
    .map((sentence) => sentence.replace(/^[^\p{L}\d`]+/u, '').trim())
    .filter(Boolean);

/** Whether a sentence is an order, such as "Then restart the worker". */
export function isImperative(sentence: string): boolean {
  const [first = '', second = ''] = sentence
    .replace(opening, '')
    .toLowerCase()
    .split(/[ ,:.]+/);
  // "Backup job is stuck" and "Page load errors:" start with a noun.
  if (
    /^(?:\S+ ){1,3}(?:is|are|was|were|has|have)\b/.test(sentence) &&
    !/^(check|verify|confirm|ensure|make|wait)$/.test(first)
  )
    return false;
  if (/^(?:issues?|errors?|failures?|problems?)$/.test(second)) return false;
  return (
    verbs.has(first.replace(/^re-/, '')) ||
    /^(?:roll ?back|roll out|revert) (?:the|to) /i.test(sentence.replace(opening, '')) ||
    (/^[a-z-]+$/.test(first) && !notVerb.test(first) && /^(?:the|all|each|every|its?|your)$/.test(second))
  );
}

/** Returns why a sentence makes what follows it less than an unconditional order. */
export function findDoubt(sentence: string): Doubt | undefined {
  // "Check if the disk is full" and "Wait until it is no longer listed" order an observation, whatever its result.
  const text = sentence.replace(
    /\b(?:check|see|verify|determine|confirm|test|ensure|wait) (?:if|whether|that|until)\b[^,;:(]*/gi,
    '',
  );
  if (/^if\b/i.test(text)) return doubts.condition;
  if (discouragement.test(text)) return doubts.discouraged;
  if (choice.test(text)) return doubts.choice;
  if (condition.test(text)) return doubts.condition;
  return suggestion.test(text) ? doubts.suggestion : undefined;
}

/** Like `findDoubt`, but stricter, for the words that directly introduce a change. */
export const findLeadInDoubt = (sentence: string): Doubt | undefined =>
  findDoubt(sentence) ?? (qualifier.test(sentence) ? doubts.suggestion : undefined);

/** Returns why a sentence after a command takes back the order to run it. */
export function findAfterthought(sentence: string): Doubt | undefined {
  const refersBack = /\b(?:this|that|these|above|it|so)\b/i.test(sentence);
  if (/^(?:or|alternativ\w+|otherwise)\b/i.test(sentence)) return doubts.choice;
  if (/\bskip\b/i.test(sentence)) return doubts.condition;
  // "If that fails, ..." says what to do next.
  if (/^(?:if|when|once|should)\b/i.test(sentence))
    return /\b(?:instead|do not|don't|never|not needed)\b/i.test(sentence.replace(/^[^,]*,/, ''))
      ? doubts.condition
      : undefined;
  if (isProhibition(sentence) && !refersBack && sentence.includes('``')) return undefined;
  const doubt = findDoubt(sentence.replace(/\b(?:should|will) (?:no longer|not) (?:be|show|appear|fire)\b/i, ''));
  if (doubt === doubts.suggestion) return undefined;
  return (
    doubt ??
    (refersBack && /\b(?:example|sample)\b(?! output)|\b(?:run|do|use) (?:this|it) when\b/i.test(sentence)
      ? doubts.suggestion
      : undefined)
  );
}

/** Whether a sentence does nothing but forbid something. */
export const isProhibition = (sentence: string): boolean =>
  /^(?:(?:warning|caution|important|note)\W+)?(?:never|do not|don't|avoid) \w+ \S/i.test(sentence) &&
  !condition.test(sentence) &&
  !/\b(?:following|below|these|continue|proceed|any of|this (?:procedure|page|runbook))\b/i.test(sentence);

/**
 * Removes a clause that forbids another action than the one that is ordered, as in "Move the lock (do not delete it)".
 * `context` has the command and the words around it.
 */
export const omitContrast = (sentence: string, context: string): string =>
  sentence.replace(
    /\b(?:do not|don't|never) (?:just )?(\w+)(?: (?:it|them|the \w+(?: \w+)?))?(?=\s*(?:[).,;:—–-]|$))/gi,
    (clause, verb: string) => {
      const word = verb.toLowerCase();
      const isOther = verbs.has(word) && !/^(?:run|use|execute|apply|follow|perform)$/.test(word);
      const isOrdered =
        context.toLowerCase().split(word).length > 2 || (/^(?:delete|remove)$/.test(word) && /\brm /.test(context));
      return isOther && !isOrdered ? '' : clause;
    },
  );

/** Whether a sentence only says whom to ask if something goes wrong. */
export const isEscalation = (sentence: string): boolean =>
  /^if [^,]*\b(?:fails?|errors?|(?:not|n't) (?:work|help|fix|resolve|recover|clear|sure)|still|unsure|persists?)\b[^,]*, (?:please )?(?:escalate|contact|call|page|ask)\b[^`]*$/i.test(
    sentence,
  ) && !/\b(?:before|first|otherwise)\b/i.test(sentence);

/** Whether a sentence orders the reader to look at something. */
export const isObservation = (sentence: string): boolean =>
  /^(?:check|verify|confirm|identify|find|review|inspect|look|list|determine|examine|investigate|view|get)\b/i.test(
    sentence,
  );

/** Whether a text advises against something. */
export const isDiscouraging = (text: string): boolean => discouragement.test(text.replaceAll('’', "'"));

/** Whether a reviewer should see a text as a warning. */
export const isWarning = (text: string): boolean =>
  caution.test(text) ||
  splitSentences(text).some((sentence) =>
    /\b(?:never|do not|don't|must not|should not|avoid|deprecated)\b|^only\b/i.test(sentence),
  );

/**
 * Whether an order has words that may tie it to the outcome of an earlier change, as in "Restore the old file on failure".
 * They are too common to count in a first change.
 */
export const mayDependOnOutcome = (order: string): boolean =>
  /\(|\b(?:should|upon|again|back|previous|original|prior|as an?|(?:on|after|for) (?:an? |any )?(?:errors?|failures?|problems?|trouble))\b/i.test(
    order,
  );

/** Returns what an order is limited to, such as `on RHEL` or `for a stuck mount`. */
export const findScope = (order: string): string | undefined =>
  /\b(?:on|for) (?!``|\d|it\b|them\b|the\b|each\b|every\b|all\b)[^:.,`]+/i.exec(order)?.[0].trim().toLowerCase();

/** Whether a text is about undoing a change. */
export const isUndoing = (text: string): boolean => undoing.test(text);
