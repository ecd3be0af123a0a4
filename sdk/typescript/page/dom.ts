type Child = Node | string;

/** Creates an element from a selector such as `p.lead`. Text children are never parsed as HTML. */
export function element(selector: string, ...children: Child[]): HTMLElement {
  const [name, ...classes] = selector.split(".");
  const created = document.createElement(name as string);
  created.classList.add(...classes);
  created.append(...children);
  return created;
}

/** Returns an element that the page's markup must have. */
export function requireElement<T extends Element>(selector: string, type: new () => T): T {
  const found = document.querySelector(selector);
  if (!(found instanceof type)) throw new Error(`the page has no ${type.name} ${selector}`);
  return found;
}
