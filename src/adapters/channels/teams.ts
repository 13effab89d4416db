import type { ChannelMessage } from '../../contracts/channels/delivery.ts';
import { type Driver, formatSubtitle, isForChat, parseSecureUrl, postJson, splitFacts } from './driver.ts';

/** Unlike a TextBlock or FactSet, a TextRun is not Markdown. Workflows turns `<at>` into a mention wherever it is. */
const textRun = (text: string, style: object = {}) => ({
  type: 'TextRun',
  text: text.replace(/<(?=\s*\/?at\b)/gi, '‹'),
  ...style,
});
const paragraph = (...inlines: object[]) => ({ type: 'RichTextBlock', spacing: 'Small', inlines });
const renderFact = ({ label, value }: ChannelMessage['facts'][number]) =>
  paragraph(textRun(value === '' ? label : `${label}: `, { weight: 'Bolder' }), textRun(value));

function renderCard(message: ChannelMessage) {
  const { title, facts, change, links, event } = message;
  const subtitle = formatSubtitle(message);
  const { before, after } = splitFacts(facts);
  return {
    type: 'AdaptiveCard',
    $schema: 'http://adaptivecards.io/schemas/adaptive-card.json',
    version: '1.4',
    msteams: { width: 'Full' },
    body: [
      paragraph(textRun(title, { weight: 'Bolder', size: 'Medium' })),
      ...(subtitle === '' ? [] : [paragraph(textRun(subtitle, { isSubtle: true }))]),
      ...before.map(renderFact),
      ...(change && event !== 'approval_updated' ? [paragraph(textRun(change, { fontType: 'Monospace' }))] : []),
      ...after.map(renderFact),
    ],
    actions: links.map(({ label, url }) => ({ type: 'Action.OpenUrl', title: label, url })),
  };
}

/**
 * Posts an Adaptive Card to the Workflows webhook whose URL is the token. A card cannot be edited, and the end of a request
 * gets a new one only if somebody may still have its command.
 */
export const sendToTeams: Driver<'teams'> = async ({ token, message }) => {
  const { event, approval } = message;
  const hasStaleCommand = approval?.hasUserSteps && approval.status !== 'pending' && approval.status !== 'info_needed';
  if (!isForChat(message) || message.isUpdate || (event === 'approval_updated' && !hasStaleCommand)) return undefined;
  const attachment = {
    contentType: 'application/vnd.microsoft.card.adaptive',
    contentUrl: null,
    content: renderCard(message),
  };
  await postJson(parseSecureUrl(token), JSON.stringify({ type: 'message', attachments: [attachment] }));
  return {};
};
