package bank.hibernate;

import bank.transcript.Case;
import javax.persistence.Entity;
import javax.persistence.Id;
import javax.persistence.Table;
import javax.persistence.Version;

/** A row of the table marks, with optimistic locking. */
@Entity
@Table(name = "marks")
public class Mark {
  @Id private String id;
  @Version private int version;
  private String owner;
  private String label;

  protected Mark() {}

  Mark(Case c, String label) {
    this.id = c.id(label);
    this.owner = c.name();
    this.label = label;
  }

  public void setLabel(String label) {
    this.label = label;
  }
}
