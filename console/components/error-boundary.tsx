import Alert from '@cloudscape-design/components/alert';
import Button from '@cloudscape-design/components/button';
import { Component, type ReactNode } from 'react';
import { toDisplayLine } from '../view-models/text.ts';

interface Props {
  label: string;
  children: ReactNode;
}

/** Shows a rendering error in place of its children, so that the rest of the page keeps working. */
export class ErrorBoundary extends Component<Props, { error: Error | undefined }> {
  override state: { error: Error | undefined } = { error: undefined };

  static getDerivedStateFromError(error: unknown): { error: Error } {
    return { error: error instanceof Error ? error : new Error(String(error)) };
  }

  override render(): ReactNode {
    const { error } = this.state;
    if (error === undefined) return this.props.children;
    return (
      <Alert
        type="error"
        header={`${this.props.label} could not be displayed`}
        action={<Button onClick={() => this.setState({ error: undefined })}>Try again</Button>}
      >
        {toDisplayLine(error.message)} This is a bug in the console. The rest of the page is not affected.
      </Alert>
    );
  }
}
