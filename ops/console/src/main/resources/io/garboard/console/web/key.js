// Converts between binary keys and their text in input fields and URLs, with \xNN for unprintable bytes and backslashes.
const hex = (byte) => `\\x${byte.toString(16).padStart(2, '0')}`;

export function textOfKey(base64) {
  const bytes = Uint8Array.from(atob(base64), (char) => char.charCodeAt(0));
  try {
    const text = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
    return text.replace(/[\x00-\x1f\x7f\\]/g, (char) => hex(char.charCodeAt(0)));
  } catch {
    return Array.from(bytes, (byte) =>
      byte > 0x20 && byte < 0x7f && byte !== 0x5c ? String.fromCharCode(byte) : hex(byte),
    ).join('');
  }
}

export function keyOfText(text) {
  const bytes = text
    .split(/(\\x[0-9a-f]{2})/i)
    .flatMap((part, i) => (i % 2 ? [parseInt(part.slice(2), 16)] : [...new TextEncoder().encode(part)]));
  return btoa(String.fromCharCode(...bytes));
}

export const linkToObject = (text) => `#object/${encodeURIComponent(text)}`;
