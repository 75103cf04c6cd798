// Creates DOM elements. Strings become text, never markup, because keys and names are untrusted.
const SVG = 'http://www.w3.org/2000/svg';

export const html = (tag, attributes, ...children) => furnish(document.createElement(tag), attributes, children);
export const svg = (tag, attributes, ...children) => furnish(document.createElementNS(SVG, tag), attributes, children);

function furnish(element, attributes, children) {
  for (const [name, value] of Object.entries(attributes ?? {})) {
    if (typeof value === 'function') {
      element.addEventListener(name, value);
    } else if (value !== undefined && value !== false) {
      element.setAttribute(name, value);
    }
  }
  element.append(...children);
  return element;
}

/**
 * Replaces only those children that have changed, and keeps the focus on the same link: views refresh every other
 * second, and the user must not lose the selection or the keyboard position. Live regions stay silent if nothing is
 * new.
 */
export function renew(parent, ...children) {
  const focused = parent.contains(document.activeElement) && document.activeElement.getAttribute('href');
  children.forEach((given, i) => {
    const child = typeof given === 'string' ? new Text(given) : given;
    const old = parent.childNodes[i];
    if (!old) {
      parent.append(child);
    } else if (!old.isEqualNode(child)) {
      old.replaceWith(child);
    }
  });
  while (parent.childNodes.length > children.length) {
    parent.lastChild.remove();
  }
  if (focused && !parent.contains(document.activeElement)) {
    parent.querySelector(`[href="${CSS.escape(focused)}"]`)?.focus({ preventScroll: true });
  }
}
