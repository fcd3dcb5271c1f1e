package transfer;

import java.util.List;

/** A running mode: the service that the workers call, and the pools of all its services. */
record Bank(Teller teller, List<Pool> pools) {}
