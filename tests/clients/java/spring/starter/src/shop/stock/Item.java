package shop.stock;

import jakarta.persistence.Entity;
import jakarta.persistence.Id;

/** An entity of the second database, if there are two. */
@Entity(name = "shop_item")
public class Item {
  @Id public int id;
  public int amount;
}
