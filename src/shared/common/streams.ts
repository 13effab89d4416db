/**
 * Reads a stream of bytes or text into memory, up to a limit.
 *
 * @param onPiece - Called before a piece is kept. Its errors are passed on.
 * @returns The pieces, or undefined if they are longer than `maxLength` together. The stream is then closed.
 */
export async function readWithinLimit<Piece extends { length: number } = Uint8Array>(
  stream: AsyncIterable<Piece> | Iterable<Piece>,
  maxLength: number,
  onPiece?: (piece: Piece) => void,
): Promise<Piece[] | undefined> {
  const pieces: Piece[] = [];
  let length = 0;
  for await (const piece of stream) {
    length += piece.length;
    if (length > maxLength) return undefined;
    onPiece?.(piece);
    pieces.push(piece);
  }
  return pieces;
}
