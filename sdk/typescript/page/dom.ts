type Child = Node | string;

/** An element: `p.lead` is a paragraph of class `lead`. No text in it is ever read as HTML. */
export function element(selector: string, ...children: Child[]): HTMLElement {
  const [name, ...classes] = selector.split(".");
  const made = document.createElement(name as string);
  made.classList.add(...classes);
  made.append(...children);
  return made;
}
