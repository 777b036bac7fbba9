import { render } from "preact";
import { followAddress } from "./address.ts";
import { App } from "./app.tsx";
import "./style.css";

followAddress();
render(<App />, document.body);
