package shop.orders;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** An entity of the first database. */
@Entity(name = "shop_account")
public class Account {
  @Id public int id;
  public int amount;
}
